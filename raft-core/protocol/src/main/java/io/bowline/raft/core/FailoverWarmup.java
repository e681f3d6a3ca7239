package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// Warms up the JVM by running a failover and a leadership transfer on a throwaway core, whose
/// simulated peer accepts every request. Otherwise a JVM that has only been a follower would load
/// and link the candidate and leader code during its first failover, which takes longer than the
/// election itself.
public final class FailoverWarmup {
  private static final long TIMEOUT_NANOS = 1_000_000_000;
  private static final int AMPLE_LIMIT = 1 << 20;
  private static final Peer SELF = new Peer(NodeId.of("self"), new Incarnation(1, 1));
  private static final Peer OTHER = new Peer(NodeId.of("other"), new Incarnation(2, 2));

  private final RaftCore core =
      new RaftCore(
          new CoreConfig(
              SELF.id(),
              SELF.incarnation(),
              TIMEOUT_NANOS / 10,
              TIMEOUT_NANOS,
              AMPLE_LIMIT,
              AMPLE_LIMIT,
              AMPLE_LIMIT,
              AMPLE_LIMIT,
              AMPLE_LIMIT,
              true,
              true,
              0,
              false,
              1),
          Ballot.NONE,
          LogShape.EMPTY,
          Membership.of(voter(SELF), voter(OTHER)),
          () -> 0); // always draw the shortest timeout
  private final ArrayDeque<Input> inputs = new ArrayDeque<>();
  private long now;

  private FailoverWarmup() {}

  private static Member voter(Peer peer) {
    return Member.voter(peer.id(), peer.id() + ":1").withIncarnation(peer.incarnation());
  }

  /// Runs the warm-up, which has no side effects, and returns the throwaway core's final status.
  public static CoreStatus run() {
    FailoverWarmup node = new FailoverWarmup();
    node.process(fromOther(new Message.Heartbeat(OTHER.id(), 1, 1, 1, 0, 0)));
    node.process(new Input.LeaderGone(OTHER.id(), 1, 1));
    node.now += TIMEOUT_NANOS / 10;
    node.process(new Input.Wake());
    node.process(new Input.Propose(1, 1, Frame.HEADER_BYTES));
    node.process(new Input.Read(2, 1));
    node.process(new Input.Transfer(3, null));
    return node.core.status();
  }

  /// Processes the input and all follow-up inputs that its effects produce.
  private void process(Input input) {
    for (Input next = input; next != null; next = inputs.poll()) {
      List<Effect> effects = new ArrayList<>();
      core.step(next, now, effects);
      effects.forEach(this::perform);
    }
  }

  private void perform(Effect effect) {
    if (effect instanceof Effect.SaveBallot ballot) {
      inputs.add(new Input.Durable(ballot.write()));
    } else if (effect instanceof Effect.AppendOwn append) {
      inputs.add(new Input.Durable(append.write()));
    } else if (effect instanceof Effect.Append append) {
      inputs.add(new Input.Durable(append.write()));
    } else if (effect instanceof Effect.SendEntries send) {
      long last = core.status().last().index();
      inputs.add(new Input.Sent(OTHER, send.replication(), last, Frame.HEADER_BYTES));
      reply(
          new Message.AppendReply(
              OTHER.id(), send.term(), send.replication(), true, last, last, List.of()));
    } else if (effect instanceof Effect.Send send) {
      answer(send.message());
    }
  }

  private void answer(Message message) {
    NodeId other = OTHER.id();
    long term = message.term();
    if (message instanceof Message.PreVote) {
      reply(new Message.PreVoteReply(other, term, true));
    } else if (message instanceof Message.RequestVote) {
      reply(new Message.VoteReply(other, term, true));
    } else if (message instanceof Message.Heartbeat beat) {
      reply(
          new Message.HeartbeatReply(
              other, term, beat.replication(), beat.round(), 0, false, 0, false));
    } else if (message instanceof Message.TimeoutNow) {
      reply(new Message.RequestVote(other, term + 1, core.status().last(), true));
      reply(new Message.Heartbeat(other, term + 1, 1, 1, 0, 0));
    }
  }

  private void reply(Message message) {
    inputs.add(fromOther(message));
  }

  private static Input fromOther(Message message) {
    return new Input.Receive(message, OTHER.incarnation());
  }
}
