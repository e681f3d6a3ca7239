package io.bowline.raft.host;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests that a request leaves no retry timer behind, however it ends.
class ReplicaRequestSenderTest {
  private static final NodeId PEER = NodeId.of("n2");

  private final ManualEnvironment environment = new ManualEnvironment();
  private final List<HostMessage> sent = new ArrayList<>();
  private final ReplicaRequestSender sender =
      new ReplicaRequestSender(environment, (_, message) -> sent.add(message), new NoGroups());
  private final CompletableFuture<HostMessage.Reply> reply =
      sender.send(PEER, id -> new HostMessage.CheckReplica(id, GroupId.of("g"), true), 5 * SECOND);

  @BeforeEach
  void retryWithoutAnAnswer() {
    environment.advance(SECOND);
    assertThat(sent).hasSizeGreaterThan(1);
    assertThat(environment.timers()).isOne();
  }

  @Test
  void stopCancelsTheRetry() {
    sender.stop();

    assertThat(reply).isDone();
    assertThat(environment.timers()).isZero();
  }

  @Test
  void answerCancelsTheRetry() {
    sender.onReply(PEER, refusal());

    assertThat(reply).isCompletedWithValue(refusal());
    assertThat(environment.timers()).isZero();
  }

  @Test
  void callerThatGivesUpCancelsTheRetry() {
    reply.complete(refusal());

    assertThat(environment.timers()).isZero();
  }

  private HostMessage.Reply refusal() {
    long id = ((HostMessage.Request) sent.getFirst()).requestId();
    return new HostMessage.Reply(id, HostResult.failed("no such group"));
  }

  private static final class NoGroups implements OpenGroups {
    @Override
    public Replica replica(GroupId group) {
      return null;
    }

    @Override
    public List<Replica> replicas() {
      return List.of();
    }

    @Override
    public Set<NodeId> peerHosts() {
      return Set.of();
    }
  }
}
