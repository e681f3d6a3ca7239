package io.bowline.raft;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CrashingReplica.Layout;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.storage.common.DirectoryLock;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a node whose JVM has dropped its POSIX locks by reading the lock files. */
@DisabledOnOs(OS.WINDOWS)
class LostLockTest {
  private static final String OTHER_OWNER = "node n1, pid 1\nowner 1 in another PID namespace\n";

  @TempDir Path locks;

  /** Keeps the data in memory, and the lock files on the real disk. */
  private final Disk disk =
      new ForwardingDisk(new CrashDisk()) {
        @Override
        public Closeable lock(Path file, String holder) throws IOException {
          return new FileDisk().lock(locks.resolve(file.getFileName()), holder);
        }
      };

  @ParameterizedTest
  @EnumSource
  void haltsAfterAnotherProcessHasTakenTheDirectory(Layout layout) throws Exception {
    Path first = locks.resolve(DirectoryLock.LOCK);
    Path second = locks.resolve(DirectoryLock.OWNER);
    try (CrashingReplica replica = new CrashingReplica(layout, disk)) {
      assertThat(second).content().startsWith("node n1");
      Files.writeString(first, OTHER_OWNER); // that process was refused at the second file
      writeAndWait(replica);
      assertThat(replica.node.runtime().haltedBecause()).isNull();

      Files.writeString(second, OTHER_OWNER);
      writeAndWait(replica);

      assertThat(replica.node.runtime().haltedBecause()).contains("another process has taken");
      replica.host.close(Duration.ZERO);
      replica.environment.advance(SECOND);
      assertThat(FileDisk.isHeldHere(second)).isFalse();
      assertThat(second).hasContent(OTHER_OWNER);
    }
  }

  private static void writeAndWait(CrashingReplica replica) {
    replica.write(10);
    replica.environment.advance(10 * SECOND);
  }
}
