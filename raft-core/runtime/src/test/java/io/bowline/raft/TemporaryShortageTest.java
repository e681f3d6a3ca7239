package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.RestartableClusterFixture.BOOTSTRAP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that a running node repeats the disk operations that lacked a file descriptor.
class TemporaryShortageTest {
  @TempDir Path root;
  private final Set<Path> refused = ConcurrentHashMap.newKeySet();

  @ParameterizedTest
  @CsvSource({"identity.tmp, -background-", "peers.tmp, -background-", ".log, -apply-"})
  void failedOpenDoesNotHaltTheNode(String suffix, String thread) throws Exception {
    try (RestartableClusterFixture members = new RestartableClusterFixture(root)) {
      members.disk = _ -> refusingDisk(suffix, thread);
      members.openAll(BOOTSTRAP);
      commit(members, "before");
      // After a restart, the apply stage has to read the log from disk.
      members.closeAll();
      members.openAll(RestartableClusterFixture.RESUME);
      commit(members, "after");

      assertThat(refused).isNotEmpty();
    }
  }

  private static void commit(RestartableClusterFixture members, String command) {
    await().until(() -> !members.halted.isEmpty() || members.tryCommit(command));
    assertThat(members.halted).isEmpty();
  }

  /// Returns a disk that refuses the first open of each matching file by a matching thread.
  private Disk refusingDisk(String suffix, String thread) {
    return new InterceptingDisk(new FileDisk())
        .before(
            Set.of(Operation.OPEN, Operation.CREATE),
            call -> {
              if (call.path().toString().endsWith(suffix)
                  && Thread.currentThread().getName().contains(thread)
                  && refused.add(call.path())) {
                throw new FileSystemException(call.path().toString(), null, "Too many open files");
              }
            });
  }
}
