package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.checks.leader.LeaderStepDownChecks;
import io.bowline.raft.testkit.checks.model.HeartbeatRoundTimes;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.HashMap;
import java.util.Map;

/// Checks that a node serves a linearizable read only after leadership was confirmed: by heartbeats
/// sent after the read was requested, by a valid lease, or by the leader's reply to a ReadIndex
/// request.
///
/// Before the leader answers a ReadIndex request, a quorum must acknowledge a later heartbeat (Raft
/// thesis, section 6.4). This is unnecessary if the leader and the requester are in the same term
/// and form a quorum by themselves. A node must never reuse a ReadIndex request number.
public final class ReadChecks implements SimulatedNetwork.Observer {
  /// Identifies a ReadIndex request at the leader that received it.
  private record RequestKey(int leader, int asker, long number) {}

  /// The time and the commit index when a ReadIndex request first arrived.
  private record Arrival(long at, long committed) {}

  /// The sender's term and the commit index when a ReadIndex request was sent.
  private record Departure(long term, long committed) {}

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final LeaderStepDownChecks contact;
  private final HeartbeatRoundTimes rounds = new HeartbeatRoundTimes();
  private final LeaseChecks leases;

  /// ReadIndex requests by sender and request number, across restarts.
  private final Map<Integer, Map<Long, Departure>> sentRequests = new HashMap<>();

  private final Map<RequestKey, Arrival> arrivals = new HashMap<>();

  /// Send time of the latest acknowledged heartbeat round, by leader and peer.
  private final long[][] answeredRoundOf;

  /// When each node last received a ReadIndex reply.
  private final long[] answeredAt;

  /// For each node, the time until which it may act on a wrong number from a message that the
  /// simulator corrupted.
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

  /// Checks that the node was entitled to serve a read requested at `askedAt`.
  public void checkRead(int slot, long askedAt, ReadMode mode) {
    if (mode instanceof ReadMode.Lease && !contact.isConfirmed(slot, askedAt)) {
      if (!leases.mayHaveHeldLease(slot, askedAt)
          && misledUntil[slot] < askedAt
          && protocol
              .persistence()
              .clockRanSince(slot, askedAt - ReplyOrderChecks.MAX_LEASE_NANOS)) {
        throw protocol.fail(
            "LEASE_IN_HAND",
            slot,
            "served a read requested at "
                + askedAt / 1e9
                + " s with neither a heartbeat round nor a lease");
      }
      simulation.marks().hit(ReadCoverage.READ_BY_LEASE);
    } else if (mode instanceof ReadMode.AnyMember && answeredAt[slot] >= askedAt) {
      Membership members = protocol.node(slot).effectiveMembership();
      Member self = members == null ? null : members.member(Names.id(slot));
      simulation
          .marks()
          .hit(
              self != null && self.role() == Member.Role.LEARNER
                  ? ReadCoverage.READ_ON_A_LEARNER
                  : ReadCoverage.READ_ON_A_FOLLOWER);
    } else if (mode instanceof ReadMode.Linearizable || mode instanceof ReadMode.AnyMember) {
      contact.checkRead(slot, askedAt);
    }
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.Heartbeat beat) {
      rounds.sent(beat, simulation.now());
    } else if (message instanceof Message.ReadIndex ask) {
      onRequestSent(from, ask);
    } else if (message instanceof Message.ReadIndexReply reply) {
      Arrival arrival = arrivals.get(new RequestKey(from, to, reply.question()));
      if (arrival != null && !isConfirmedByRequester(from, to, arrival, reply)) {
        requireRound(from, arrival, reply);
      }
    }
    leases.sent(from, to, message);
  }

  private void onRequestSent(int asker, Message.ReadIndex ask) {
    Departure now = new Departure(ask.term(), protocol.commitIndex());
    if (sentRequests.computeIfAbsent(asker, _ -> new HashMap<>()).put(ask.question(), now)
        != null) {
      throw protocol.fail("QUESTION_IS_NEW", asker, "reused a ReadIndex request number: " + ask);
    }
  }

  private boolean isConfirmedByRequester(
      int leader, int asker, Arrival arrival, Message.ReadIndexReply reply) {
    Departure departure = sentRequests.getOrDefault(asker, Map.of()).get(reply.question());
    return departure != null
        && departure.term() == reply.term()
        && reply.index() >= departure.committed()
        && protocol.isQuorumWith(leader, arrival.at(), peer -> peer == asker);
  }

  private void requireRound(int leader, Arrival arrival, Message.ReadIndexReply reply) {
    if (misledUntil[leader] >= arrival.at()) {
      // Skip the check, because an injected fault may have corrupted the request number or a
      // heartbeat round number.
      return;
    }
    if (reply.index() < arrival.committed()
        || !protocol.isQuorumWith(
            leader, arrival.at(), peer -> answeredRoundOf[leader][peer] >= arrival.at())) {
      throw protocol.fail(
          "QUESTION_CONFIRMED",
          leader,
          "sent "
              + reply
              + " for a request received at "
              + arrival.at() / 1e9
              + " s with commit index "
              + arrival.committed()
              + ": the read index is too low, or no quorum acknowledged a later heartbeat"
              + " round");
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    if (message instanceof Message.HeartbeatReply reply) {
      answeredRoundOf[to][from] = Math.max(answeredRoundOf[to][from], rounds.sentAt(reply));
    } else if (message instanceof Message.ReadIndex ask) {
      arrivals.putIfAbsent(
          new RequestKey(to, from, ask.question()),
          new Arrival(simulation.now(), protocol.commitIndex()));
    } else if (message instanceof Message.ReadIndexReply) {
      answeredAt[to] = simulation.now();
    }
    leases.received(from, to, fromTheDead, message);
  }

  @Override
  public void altered(int from, int to) {
    misledUntil[to] = simulation.now() + ReplyOrderChecks.MAX_LEASE_NANOS;
  }
}
