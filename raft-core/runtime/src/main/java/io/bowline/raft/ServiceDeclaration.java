package io.bowline.raft;

import java.util.Map;
import java.util.Set;

/// The levels and tables of one version of a service. A `RocksService` supplies it, so that the
/// host and the simulator use the same values. Immutable.
///
/// @param applicationLevel as for [GroupBuilder#applicationLevel], or 0 if it is not set
/// @param impliedLevel the highest level that the commands and other settings mention; at least 1
/// @param oldestApplicationLevel as for [GroupBuilder#oldestApplicationLevel], or 0 if it is not
///   set
/// @param tables maps each table's label, such as `table 'accounts'`, to the shape of its keys,
///   such as `utf8`. Empty if the service does not declare its tables
/// @param retiredTables the labels of the tables that this version has given up on purpose
/// @param usesDates whether the leader must keep the group's date
public record ServiceDeclaration(
    int applicationLevel,
    int impliedLevel,
    int oldestApplicationLevel,
    Map<String, String> tables,
    Set<String> retiredTables,
    boolean usesDates) {
  /// Creates a declaration.
  ///
  /// @param applicationLevel 0 if it is not set
  /// @param impliedLevel at least 1
  /// @param oldestApplicationLevel 0 if it is not set
  /// @param tables is copied
  /// @param retiredTables is copied
  /// @param usesDates false unless the state machine applies built-in commands
  public ServiceDeclaration {
    tables = Map.copyOf(tables);
    retiredTables = Set.copyOf(retiredTables);
  }

  /// Returns the declaration of a service that sets no level and declares no table.
  ///
  /// @param impliedLevel at least 1
  /// @return the declaration
  public static ServiceDeclaration implying(int impliedLevel) {
    return new ServiceDeclaration(0, impliedLevel, 0, Map.of(), Set.of(), false);
  }

  /// Returns the highest application level that this version supports.
  ///
  /// @return the higher of the set level and the implied one
  public int supportedLevel() {
    return Math.max(applicationLevel, impliedLevel);
  }
}
