package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the refusal of a state machine that has served an earlier node.
class ReusedStateMachineTest {
  private static final NodeId SELF = NodeId.of("n1");

  @TempDir Path directory;

  /// A record, so that all instances are equal.
  private record Echo() implements StateMachine<Long, Long> {
    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        batch.reply(batch.command());
      }
    }

    @Override
    public Long query(Long value) {
      return value;
    }
  }

  @Test
  void refusesAnObjectThatHasServedANode() throws RaftException {
    Echo machine = new Echo();
    openAndClose(machine);

    assertThatThrownBy(() -> openAndClose(machine))
        .isInstanceOf(RaftException.class)
        .hasMessageContaining("with a new state machine");
  }

  @Test
  void refusesADurableStateUntilItsLastCallHasReturned() throws RaftException {
    CompletableFuture<Void> entered = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    AtomicBoolean blocks = new AtomicBoolean();
    Runnable inBatch =
        () -> {
          if (blocks.get()) {
            entered.complete(null);
            released.join();
          }
        };
    try (var machine = new DatabaseBackedStateMachine(directory.resolve("db"), inBatch);
        LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = network.host(SELF).open()) {
      GroupBuilder<String, Long> group =
          host.group(GroupId.of("g"), machine)
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .directory(directory.resolve("log"));
      RaftNode<String, Long> old = group.bootstrap(Membership.of(Member.voter(SELF, "local:1")));
      await().until(old::isLeader);
      try {
        blocks.set(true);
        var _ = old.propose("blocks");
        await().until(entered::isDone);
        old.close(Duration.ZERO);
        await().until(() -> host.groups().isEmpty());

        assertThatThrownBy(group::resume)
            .isInstanceOf(RaftException.class)
            .hasMessageContaining("has not returned from its last call");
      } finally {
        released.complete(null);
      }

      old.closeAsync().join();
      await().until(group.resume()::isLeader);
    }
  }

  @Test
  void acceptsAnEqualObject() throws RaftException {
    Echo first = new Echo();
    openAndClose(first);
    Echo second = new Echo();
    openAndClose(second);

    assertThat(second).isEqualTo(first);
  }

  @Test
  void keepsNoStateMachineAlive() throws RaftException {
    WeakReference<Object> recorded = recordNewObject();

    await()
        .until(() -> {
          System.gc();
          return recorded.refersTo(null);
        });
  }

  private WeakReference<Object> recordNewObject() throws RaftException {
    Echo machine = new Echo();
    openAndClose(machine);
    return new WeakReference<>(machine);
  }

  private void openAndClose(Echo machine) throws RaftException {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = network.host(SELF).open()) {
      host.group(GroupId.of("echo"), machine)
          .commands(Codec.int64())
          .replies(Codec.int64())
          .directory(directory)
          .bootstrapOrResume(Membership.of(Member.voter(SELF, "local:1")));
    }
  }
}
