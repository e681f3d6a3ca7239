package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the warning about a state machine that has served an earlier node. */
class ReusedStateMachineTest {
  private static final NodeId SELF = NodeId.of("n1");

  @TempDir Path directory;
  private final LogCapture log = new LogCapture();

  /** A record, so that all instances are equal. */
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

  @AfterEach
  void close() {
    log.close();
  }

  @Test
  void warnsOnceIfAnotherHostOpensTheSameObject() throws RaftException {
    Echo machine = new Echo();
    openAndClose(machine);
    assertThat(warnings()).isEmpty();

    openAndClose(machine);

    assertThat(warnings()).singleElement().asString().startsWith("WARN").contains("a new state");
  }

  @Test
  void acceptsAnEqualObject() throws RaftException {
    Echo first = new Echo();
    openAndClose(first);
    Echo second = new Echo();
    openAndClose(second);

    assertThat(second).isEqualTo(first);
    assertThat(warnings()).isEmpty();
  }

  @Test
  void keepsNoStateMachineAlive() {
    WeakReference<Object> recorded = recordNewObject();

    await()
        .until(
            () -> {
              System.gc();
              return recorded.refersTo(null);
            });
  }

  private static WeakReference<Object> recordNewObject() {
    Echo machine = new Echo();
    assertThat(UsedStateMachines.add(machine)).isTrue();
    return new WeakReference<>(machine);
  }

  private List<String> warnings() {
    return log.lines("has served an earlier node");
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
