package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.RestartableClusterFixture.BOOTSTRAP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.model.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests failures while the leader reads entries from disk for a lagging follower.
class CatchUpReadFailureTest {
  @TempDir Path root;
  private final AtomicReference<@Nullable Throwable> thrown = new AtomicReference<>();
  private RestartableClusterFixture members = new RestartableClusterFixture(Path.of("."));

  @BeforeEach
  void setUp() throws Exception {
    members = new RestartableClusterFixture(root);
    members.disk =
        _ -> new InterceptingDisk(new FileDisk()).before(Operation.READ, _ -> failOnce());
    members.config =
        _ ->
            StableLeader.config().electionTimeout(Duration.ofMillis(400)).tailCacheBytes(0).build();
    members.openAll(BOOTSTRAP);
  }

  @AfterEach
  void tearDown() {
    members.close();
  }

  /// Fails one read on a background thread.
  private void failOnce() throws IOException {
    if (Thread.currentThread().getName().contains("-background-")) {
      Throwable failure = thrown.getAndSet(null);
      if (failure instanceof Error error) {
        throw error;
      } else if (failure instanceof RuntimeException exception) {
        throw exception;
      } else if (failure instanceof IOException exception) {
        throw exception;
      }
    }
  }

  /// Disconnects a follower while commands commit, so that the leader must later read those entries
  /// from disk. Then makes that read throw `failure`, reconnects the follower and returns its ID.
  private String makeFollowerLag(Throwable failure) {
    String behind = members.follower();
    members.network().isolate(NodeId.of(behind));
    String large = "x".repeat(10_000);
    for (int i = 0; i < 20; i++) {
      members.commit(large);
    }
    thrown.set(failure);
    members.network().heal();
    return behind;
  }

  @Test
  void failedLogReadIsRetried() {
    String behind = makeFollowerLag(new IllegalStateException("once"));

    await().until(() -> members.applied(behind).size() >= 20);

    assertThat(thrown.get()).as("the failure was injected").isNull();
    assertThat(members.halted).isEmpty();
  }

  @Test
  void lackOfFileDescriptorsDoesNotHaltTheLeader() {
    String behind = makeFollowerLag(new IOException("Too many open files"));

    await().until(() -> members.applied(behind).size() >= 20);

    assertThat(thrown.get()).as("the failure was injected").isNull();
    assertThat(members.halted).isEmpty();
  }

  @Test
  void outOfMemoryDuringLogReadHaltsOnlyThatNode() {
    String behind = makeFollowerLag(new OutOfMemoryError("direct buffer memory"));

    await().until(() -> !members.halted.isEmpty());

    assertThat(members.halted.values())
        .singleElement()
        .asString()
        .contains("out of memory")
        .contains("direct buffer memory");
    members.commit("after");
    await().until(() -> members.applied(behind).contains("after"));
  }
}
