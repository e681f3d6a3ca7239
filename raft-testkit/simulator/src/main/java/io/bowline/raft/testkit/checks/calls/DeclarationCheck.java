package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.ServiceDeclaration;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.testkit.service.Served;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Compares the declarations of two versions of a service. Unlike a run, it also covers the tables
/// and commands that the generators omit.
///
/// It applies only if the new version declares tables. Any other service may set its levels on the
/// group's builder, which the simulator does not see.
public final class DeclarationCheck {
  private DeclarationCheck() {}

  public static boolean declaresTables(Served<?, ?> version) {
    return version.replica() instanceof QueryableStateMachine<?, ?> machine
        && !machine.serviceDeclaration().tables().isEmpty();
  }

  /// Throws an [AssertionError] if the version cannot follow its previous one.
  public static void requireCompatible(Served<?, ?> current) {
    Served<?, ?> previous = current.previousVersion();
    if (previous == null
        || !declaresTables(current)
        || !(previous.replica() instanceof QueryableStateMachine<?, ?> oldMachine)) {
      return;
    }
    var newMachine = (QueryableStateMachine<?, ?>) current.replica();
    ServiceDeclaration older = oldMachine.serviceDeclaration();
    ServiceDeclaration newer = newMachine.serviceDeclaration();

    List<String> problems = compareTables(older, newer);
    if (current.applicationLevel() < previous.applicationLevel()) {
      problems.add(
          "the application level falls from %d to %d: keep it with RocksService.applicationLevel"
              .formatted(previous.applicationLevel(), current.applicationLevel()));
    }
    if (newer.oldestApplicationLevel() > previous.applicationLevel()) {
      problems.add(
          "oldestApplicationLevel is %d, but the old version supports only level %d: release that level first"
              .formatted(newer.oldestApplicationLevel(), previous.applicationLevel()));
    }
    if (newer.oldestApplicationLevel() <= Math.max(1, older.oldestApplicationLevel())) {
      List<String> kept = newMachine.commandTypes().stream().map(CommandType::name).toList();
      for (CommandType<?, ?> type : oldMachine.commandTypes()) {
        if (!kept.contains(type.name())) {
          problems.add(
              type
                  + " is gone, but the log may hold it: keep it until a release raises"
                  + " RocksService.oldestApplicationLevel");
        }
      }
    }
    if (!problems.isEmpty()) {
      throw new AssertionError(
          "the new version cannot follow the one given to upgradedFrom (see"
              + " docs/guide/releases.md):\n  "
              + String.join("\n  ", problems));
    }
  }

  private static List<String> compareTables(ServiceDeclaration older, ServiceDeclaration newer) {
    List<String> problems = new ArrayList<>();
    for (Map.Entry<String, String> table : new TreeMap<>(older.tables()).entrySet()) {
      String shape = newer.tables().get(table.getKey());
      if (shape == null && !newer.retiredTables().contains(table.getKey())) {
        problems.add(table.getKey() + " is gone: restore its name, or retire it");
      } else if (shape != null && !shape.equals(table.getValue())) {
        problems.add(
            "the key of %s changes from %s to %s: keep the key, or move the rows to a new table"
                .formatted(table.getKey(), table.getValue(), shape));
      }
    }
    return problems;
  }
}
