package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.SyncableState;
import io.bowline.raft.model.StateRecord;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/// The states and replies of an uninterrupted run, with which every other run is compared.
final class DatabaseReference {
  private static final int MIN_COMMANDS = 12;

  private final DurableStateConformance<?, ?, ?> kit;

  /// The fingerprint at each position.
  private final long[] fingerprints;

  private final Map<Integer, ?> replies;
  private final byte[] snapshot;

  private DatabaseReference(
      DurableStateConformance<?, ?, ?> kit,
      long[] fingerprints,
      Map<Integer, ?> replies,
      byte[] snapshot) {
    this.kit = kit;
    this.fingerprints = fingerprints;
    this.replies = replies;
    this.snapshot = snapshot;
  }

  /// Applies the sample commands, one in each batch, to a new database under `root`.
  static DatabaseReference record(DurableStateConformance<?, ?, ?> kit, Path root)
      throws Exception {
    try (var database = new DatabaseDriver<>(kit, root.resolve("reference"))) {
      int end = database.end();
      assertTrue(end >= MIN_COMMANDS, "commands() must return at least " + MIN_COMMANDS);
      long[] fingerprints = new long[end + 1];
      fingerprints[0] = database.fingerprint();
      byte[] snapshot = {};
      for (int position = 1; position <= end; position++) {
        database.applyBatch(position);
        fingerprints[position] = database.fingerprint();
        if (position == DatabaseDriver.late(end)) {
          try (StateSnapshot view = database.state().snapshot()) {
            snapshot = DatabaseDriver.bytesOf(view);
          }
        }
      }
      assertEquals(
          4,
          IntStream.of(0, DatabaseDriver.early(end), DatabaseDriver.late(end), end)
              .mapToLong(position -> fingerprints[position])
              .distinct()
              .count(),
          "each third of commands() must lead to a new fingerprint, or the tests prove nothing");
      return new DatabaseReference(kit, fingerprints, database.replies(), snapshot);
    }
  }

  int early() {
    return DatabaseDriver.early(end());
  }

  int late() {
    return DatabaseDriver.late(end());
  }

  int end() {
    return fingerprints.length - 1;
  }

  /// Returns the snapshot at position [#late].
  byte[] snapshot() {
    return snapshot;
  }

  /// Checks the database as it is, applies the remaining commands, and checks it again.
  void verifyRunning(DatabaseDriver<?, ?, ?> database, String scenario) throws Exception {
    verifyState(database, scenario);
    database.applyUntil(end(), 4);
    verifyState(database, scenario + " and the remaining commands");
    database
        .replies()
        .forEach((command, reply) ->
            assertTrue(
                Objects.deepEquals(replies.get(command), reply),
                () ->
                    "%s, command %d got the reply %s instead of %s"
                        .formatted(scenario, command, reply, replies.get(command))));
  }

  /// Reopens a database as a starting node would, and checks it.
  ///
  /// @param allowed accepts the positions that the database may have recovered
  void verifyRecovery(Path directory, IntPredicate allowed, String scenario) throws Exception {
    try (var database = new DatabaseDriver<>(kit, directory)) {
      int position = database.resume();
      assertTrue(
          database.isRestoring() || allowed.test(position),
          scenario
              + ", the records say "
              + (position == DatabaseDriver.INCOMPLETE ? "'restoring'" : position + " commands")
              + ". The database lost a write that store or a sync had made durable, or kept a"
              + " transaction that was held or had not ended");
      if (database.isRestoring() || position == DatabaseDriver.INCOMPLETE) {
        database.restore(new ByteArrayInputStream(snapshot), late());
      }
      verifyRunning(database, scenario);
    }
  }

  /// Lets the database write up to an index, and checks that it holds the batches after `written`.
  void verifyHolding(DatabaseDriver<?, ?, ?> database, long storedIndex, int written)
      throws Exception {
    long heldBytes = ((SyncableState) database.state()).holdWritesAfter(storedIndex).orElseThrow();
    String scenario = "after holdWritesAfter(" + storedIndex + ")";
    assertEquals(
        describe(DatabaseDriver.recordsAt(written)),
        describe(database.state().stored()),
        scenario + ", stored() must reflect exactly the batches that end at or before that index");
    assertEquals(
        fingerprints[database.position()],
        database.fingerprint(),
        scenario + ", reads must see the held writes");
    assertEquals(
        written < database.position(),
        heldBytes > 0,
        scenario + ", the result must be positive exactly if a batch is held");
  }

  private void verifyState(DatabaseDriver<?, ?, ?> database, String scenario) throws Exception {
    int position = database.position();
    assertEquals(
        fingerprints[position],
        database.fingerprint(),
        scenario
            + ", the state is not that of the first "
            + position
            + " commands. apply must commit its commands and records together, a snapshot must not"
            + " change, and restore must replace everything");
    List<StateRecord> stored = database.state().stored();
    if (position > 0 || !stored.isEmpty()) {
      assertEquals(
          describe(
              DatabaseDriver.recordsAt(
                  database.isUnconfirmed() ? DatabaseDriver.INCOMPLETE : position)),
          describe(stored),
          scenario + ", stored() must reflect every put and delete of the records, in order");
    }
  }

  private static List<String> describe(List<StateRecord> records) {
    return records.stream()
        .map(record ->
            HexFormat.of().formatHex(record.key()) + "=" + Arrays.hashCode(record.value()))
        .sorted()
        .toList();
  }
}
