package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.GoldenDatabaseGroup.MEMBERS;
import static io.bowline.raft.compatibility.GoldenDatabaseGroup.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.storage.directory.inspect.SnapshotInspector;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/// Writes the data for [GoldenDatabaseTest]. Run it once for each release that changes a stored
/// format, with that release's classes; see `golden/releases/README.md` in the test resources of
/// `raft-core`.
final class GoldenDatabaseWriter {
  /// The sequence number of the session's last command.
  static final int LAST_SEQUENCE = 30;

  private GoldenDatabaseWriter() {}

  /// Takes the output directory. With `--kill` after it, the process kills itself while n0 and n1
  /// run.
  public static void main(String[] args) throws Exception {
    Path output = Files.createDirectories(Path.of(args[0]));
    try (GoldenDatabaseGroup group = new GoldenDatabaseGroup(output)) {
      group.start(true);
      long session = group.openSession();
      Files.writeString(output.resolve("session.txt"), Long.toString(session));
      long sequence = 0;
      group.submit(session, ++sequence, "note a");
      group.submit(session, ++sequence, "later 86400 z");
      // Fill several snapshot intervals, so that only the databases hold the first commands.
      while (sequence < LAST_SEQUENCE - 4) {
        group.submit(session, ++sequence, "tick" + " ".repeat(20_000));
      }
      group.submit(session, ++sequence, "note b");
      await().atMost(TIMEOUT).until(() -> group.notes("n2").equals("ab"));
      group.stop("n2");
      group.submit(session, ++sequence, "note c");
      group.submit(session, ++sequence, "later 5 y");
      group.submit(session, ++sequence, "later 5 x");
      await().atMost(TIMEOUT).until(() -> (group.notes("n0") + group.notes("n1")).equals("abcabc"));
      if (args.length > 1 && args[1].equals("--kill")) {
        String pid = Long.toString(ProcessHandle.current().pid());
        new ProcessBuilder("kill", "-9", pid).start().waitFor();
        throw new IllegalStateException("kill -9 did not end the process");
      }
    }
    for (String id : MEMBERS) {
      assertThat(SnapshotInspector.look(output.resolve(id), true))
          .isNotEmpty()
          .allMatch(SnapshotInspector.Found::metadataOnly);
      try (var state = GoldenDatabaseGroup.openDatabase(output.resolve(id + "-db"))) {
        String notes = state.inspect(view -> new GoldenDatabaseGroup.Notes().query("", view));
        assertThat(notes).as("the timers have not fired").doesNotContain("y");
        Files.write(output.resolve(id + ".snapshot"), snapshot(state));
      }
    }
  }

  static byte[] snapshot(RocksStateMachine<?, ?> state) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (StateSnapshot snapshot = state.snapshot()) {
      snapshot.writeTo(out);
    }
    return out.toByteArray();
  }
}
