package io.bowline.raft.rocksdb;

import static java.util.stream.Collectors.toSet;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The tables and timer tables of a [RocksService]. The collections are never modified.
///
/// @param isComplete whether the service has called [RocksService#tables]. Otherwise it may use any
///   table, and nothing is checked
/// @param active a timer table is represented by the part that is sorted by the timers' keys
record DeclaredTables(boolean isComplete, Map<TableId, Table<?, ?>> active, Set<TableId> retired) {
  static final DeclaredTables NONE = new DeclaredTables(false, Map.of(), Set.of());

  DeclaredTables completed() {
    return new DeclaredTables(true, active, retired);
  }

  DeclaredTables withActive(List<? extends Table<?, ?>> tables) {
    Map<TableId, Table<?, ?>> all = new HashMap<>(active);
    for (Table<?, ?> table : tables) {
      if (all.put(table.id, table) != null || retired.contains(table.id)) {
        throw duplicate(table.id);
      }
    }
    return new DeclaredTables(isComplete, all, retired);
  }

  DeclaredTables withRetired(List<String> names, boolean areTimerTables) {
    Set<TableId> all = new HashSet<>(retired);
    String suffix = "(" + DateTable.SUFFIX + "|" + CallTable.SUFFIX + ")$";
    for (String name : names) {
      Table.requireValidName(areTimerTables ? name.replaceFirst(suffix, "") : name);
      TableId id = new TableId(name, areTimerTables);
      if (!all.add(id) || active.containsKey(id)) {
        throw duplicate(id);
      }
    }
    return new DeclaredTables(isComplete, active, all);
  }

  private static IllegalArgumentException duplicate(TableId id) {
    return new IllegalArgumentException(
        "the service already has a " + id + ": give each its own name, and list it only once");
  }

  boolean allowsUse(TableId id) {
    return !isComplete || active.containsKey(id) || retired.contains(id) || id.isBuiltIn();
  }

  /// Implements [io.bowline.raft.ServiceDeclaration#tables].
  Map<String, String> keyShapes() {
    Map<String, String> shapes = new HashMap<>();
    if (isComplete) {
      active.forEach((id, table) -> shapes.put(id.toString(), table.keyShape()));
    }
    return shapes;
  }

  Set<String> retiredLabels() {
    return retired.stream().map(TableId::toString).collect(toSet());
  }
}
