package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.model.HeartbeatRoundTimes;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.function.Predicate;

/// Tracks whether a leader has clear evidence that the other voters could serve without it. Only
/// then must a leader with a full disk step down (protocol.md rule 18).
final class SuccessorQuorumTracker {
  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final HeartbeatRoundTimes rounds = new HeartbeatRoundTimes();

  /// The send time of the last heartbeat that a caught-up follower answered, by leader and
  /// follower.
  private final long[][] caughtUpAt;

  /// The last term in which each node reported a full disk or a lost state. A report counts for the
  /// whole term, because the network can deliver it again.
  private final long[] unableInTerm;

  SuccessorQuorumTracker(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.caughtUpAt = new long[nodes][nodes];
    this.unableInTerm = new long[nodes];
  }

  /// Records a heartbeat of a leader whose disk is full.
  void sent(Message.Heartbeat beat) {
    rounds.sent(beat, simulation.now());
  }

  void received(int from, int to, Message message) {
    if (message instanceof Message.StateLostReply
        || (message instanceof Message.HeartbeatReply reply && reply.full())) {
      unableInTerm[from] = Math.max(unableInTerm[from], message.term());
    } else if (message instanceof Message.HeartbeatReply reply
        && reply.applied() >= protocol.commitIndex()) {
      caughtUpAt[to][from] = Math.max(caughtUpAt[to][from], rounds.sentAt(reply));
    }
  }

  /// Whether a quorum without the leader has answered heartbeats sent after the given time.
  boolean othersCanServe(int leader, long term, long since) {
    Predicate<Member> canServe =
        member -> {
          int slot = Names.slot(member.id());
          // The replies of a lost voter's replacement come from the same node, but from a learner.
          return slot != leader
              && protocol.bootstrap().replicaExists(member)
              && unableInTerm[slot] < term
              && caughtUpAt[leader][slot] > since;
        };
    Membership members = protocol.node(leader).effectiveMembership();
    return members != null
        && protocol.members().isStable()
        && ReferenceQuorum.hasMajority(members, canServe);
  }
}
