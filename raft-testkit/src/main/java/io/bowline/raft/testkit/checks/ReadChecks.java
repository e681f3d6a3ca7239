package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.checks.model.HeartbeatRoundTimes;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.HashMap;
import java.util.Map;

/**
 * Each fresh read has its reason on the wire: a round behind it, a lease in hand, or a leader's
 * answer to a question, which has a round behind it in turn (thesis §6.4) unless the two are a
 * quorum.
 */
public final class ReadChecks implements SimulatedNetwork.Observer {
  /** A question at the one who is asked. */
  private record Question(int leader, int asker, long number) {}

  /** When it has come first, and what was committed then. */
  private record Arrival(long at, long committed) {}

  /** In which term it has left, and what was committed then. */
  private record Departure(long term, long committed) {}

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final LeaderStepDownChecks contact;
  private final HeartbeatRoundTimes rounds = new HeartbeatRoundTimes();
  private final LeaseChecks leases;

  /** By their numbers, the questions of each node, over all its lives. */
  private final Map<Integer, Map<Long, Departure>> asked = new HashMap<>();

  private final Map<Question, Arrival> arrivals = new HashMap<>();

  /** When the newest round was sent that each peer has answered to each leader. */
  private final long[][] answeredRoundOf;

  /** When each node has last heard the answer to a question. */
  private final long[] answeredAt;

  /** Until then each node may go by a number that nobody has said. */
  private final long[] misledUntil;

  public ReadChecks(
      Simulation simulation, ProtocolChecks protocol, LeaderStepDownChecks contact, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.contact = contact;
    this.leases = new LeaseChecks(simulation, protocol, rounds, nodes);
    this.answeredRoundOf = new long[nodes][nodes];
    this.answeredAt = new long[nodes];
    this.misledUntil = new long[nodes];
  }

  /** That node has answered a read of that time. */
  public void read(int slot, long askedAt, ReadMode mode) {
    if (mode instanceof ReadMode.Lease && !contact.isConfirmed(slot, askedAt)) {
      if (!leases.mayHaveHeld(slot, askedAt)
          && misledUntil[slot] < askedAt
          && protocol
              .promises()
              .clockWentSince(slot, askedAt - ReplyOrderChecks.LONGEST_LEASE_NANOS)) {
        throw protocol.fail(
            "LEASE_IN_HAND",
            slot,
            "answers a read of "
                + askedAt / 1e9
                + " s without a round and without a quorum's promises");
      }
      simulation.marks().hit(ReadCoverage.READ_BY_LEASE);
    } else if (mode instanceof ReadMode.AnyMember && answeredAt[slot] >= askedAt) {
      Membership members = protocol.node(slot).effective();
      Member self = members == null ? null : members.member(Names.id(slot));
      simulation
          .marks()
          .hit(
              self != null && self.role() == Member.Role.LEARNER
                  ? ReadCoverage.READ_ON_A_LEARNER
                  : ReadCoverage.READ_ON_A_FOLLOWER);
    } else if (mode instanceof ReadMode.Linearizable || mode instanceof ReadMode.AnyMember) {
      contact.read(slot, askedAt);
    }
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.Heartbeat beat) {
      rounds.sent(beat, simulation.now());
    } else if (message instanceof Message.ReadIndex ask) {
      left(from, ask);
    } else if (message instanceof Message.ReadIndexReply reply) {
      Arrival came = arrivals.get(new Question(from, to, reply.question()));
      if (came != null && !isConfirmedByAsker(from, to, came, reply)) {
        requireRound(from, came, reply);
      }
    }
    leases.sent(from, to, message);
  }

  private void left(int asker, Message.ReadIndex ask) {
    Departure now = new Departure(ask.term(), protocol.commitIndex());
    if (asked.computeIfAbsent(asker, slot -> new HashMap<>()).put(ask.question(), now) != null) {
      throw protocol.fail(
          "QUESTION_IS_NEW", asker, "asks with a number that it has used before: " + ask);
    }
  }

  private boolean isConfirmedByAsker(
      int leader, int asker, Arrival came, Message.ReadIndexReply reply) {
    Departure left = asked.getOrDefault(asker, Map.of()).get(reply.question());
    return left != null
        && left.term() == reply.term()
        && reply.index() >= left.committed()
        && protocol.isQuorumWith(leader, came.at(), peer -> peer == asker);
  }

  private void requireRound(int leader, Arrival came, Message.ReadIndexReply reply) {
    if (misledUntil[leader] >= came.at()) {
      return; // its number, or that of a round, was misheard
    }
    if (reply.index() < came.committed()
        || !protocol.isQuorumWith(
            leader, came.at(), peer -> answeredRoundOf[leader][peer] >= came.at())) {
      throw protocol.fail(
          "QUESTION_CONFIRMED",
          leader,
          "sends "
              + reply
              + " to a question of "
              + came.at() / 1e9
              + " s, when "
              + came.committed()
              + " was committed: its index is less, or no quorum has answered a round begun since");
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    if (message instanceof Message.HeartbeatReply reply) {
      answeredRoundOf[to][from] = Math.max(answeredRoundOf[to][from], rounds.sentAt(reply));
    } else if (message instanceof Message.ReadIndex ask) {
      arrivals.putIfAbsent(
          new Question(to, from, ask.question()),
          new Arrival(simulation.now(), protocol.commitIndex()));
    } else if (message instanceof Message.ReadIndexReply) {
      answeredAt[to] = simulation.now();
    }
    leases.received(from, to, fromTheDead, message);
  }

  @Override
  public void misheard(int from, int to) {
    misledUntil[to] = simulation.now() + ReplyOrderChecks.LONGEST_LEASE_NANOS;
  }
}
