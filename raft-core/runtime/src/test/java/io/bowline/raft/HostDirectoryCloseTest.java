package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests closing a host that has a host directory, but no running group to wait for.
class HostDirectoryCloseTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final CompletableFuture<Boolean> diskAnswers = new CompletableFuture<>();
  private final CompletableFuture<Boolean> unlocked = new CompletableFuture<>();

  private final class HangingDisk extends ForwardingDisk {
    HangingDisk() {
      super(new FileDisk());
    }

    @Override
    public Closeable lock(Path file, String holder) throws IOException {
      Closeable lock = super.lock(file, holder);
      return () -> {
        diskAnswers.join();
        lock.close();
        unlocked.complete(true);
      };
    }
  }

  @Test
  void closeReturnsAtItsTimeoutWhileTheDiskHangs(@TempDir Path directory) throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork()) {
      RaftHost host =
          RaftHost.builder()
              .cluster(ClusterId.of("test"))
              .node(NodeId.of("n1"))
              .transport(network.transport("local:1"))
              .disk(new HangingDisk())
              .open();
      host.directory(
          directory,
          StorageFixture.SMALL,
          (owner, group) -> owner.group(group, new StateMachineWithHooks()));

      try {
        assertThat(CompletableFuture.supplyAsync(() -> host.close(Duration.ofMillis(100))))
            .succeedsWithin(PATIENCE)
            .isEqualTo(false);
      } finally {
        diskAnswers.complete(true);
      }

      assertThat(unlocked).succeedsWithin(PATIENCE);
      assertThat(host.close(PATIENCE)).isTrue();
      for (int i = 0; i < 20; i++) {
        assertThat(host.close(Duration.ZERO)).as("a closed host needs no time").isTrue();
      }
    }
  }
}
