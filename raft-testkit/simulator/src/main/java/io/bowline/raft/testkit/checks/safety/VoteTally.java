package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Checks that each replica's vote counts for at most one candidate per term, and that every leader
/// was elected by a quorum. A vote counts when it reaches a node that is a candidate in that term,
/// and only if the candidate's membership lists the voter with the ID of its current data directory
/// (identity.md rule 13).
public final class VoteTally {
  /// The votes of one term.
  private static final class TermVotes {
    /// The data directory ID (incarnation) of the replica that granted the vote, by voter and
    /// candidate.
    final @Nullable Incarnation[][] sent;

    /// Whether the vote counts, by voter and candidate.
    final boolean[][] counted;

    TermVotes(int nodes) {
      sent = new Incarnation[nodes][nodes];
      counted = new boolean[nodes][nodes];
    }
  }

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final int nodes;
  private final TreeMap<Long, TermVotes> terms = new TreeMap<>();

  /// The newest term in which each node has asked for votes.
  private final long[] campaignTerm;

  VoteTally(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.nodes = nodes;
    this.campaignTerm = new long[nodes];
  }

  private TermVotes term(long number) {
    return terms.computeIfAbsent(number, _ -> new TermVotes(nodes));
  }

  /// Records that a node has started an election in term `number`, and counts its vote for itself.
  /// That vote is durable before the node requests any others.
  public void onCampaign(int candidate, long number) {
    campaignTerm[candidate] = number;
    countVote(candidate, candidate, number, protocol.node(candidate).incarnation());
  }

  /// Whether the node is the only voter in its membership, and so wins without requesting votes.
  boolean isSoleVoter(int slot) {
    Membership effective = protocol.node(slot).effectiveMembership();
    Peer own = protocol.bootstrap().replica(slot);
    return effective != null
        && own != null
        && ReferenceQuorum.hasMajority(effective, voter -> ReferenceQuorum.isReplica(voter, own));
  }

  public void granted(int voter, int candidate, long number) {
    term(number).sent[voter][candidate] = protocol.node(voter).incarnation();
  }

  /// Records that a granted vote has reached the candidate.
  public void onVoteReceived(int voter, int candidate, long number) {
    Incarnation incarnation = term(number).sent[voter][candidate];
    if (campaignTerm[candidate] == number && incarnation != null) {
      countVote(voter, candidate, number, incarnation);
    }
  }

  private void countVote(int voter, int candidate, long number, @Nullable Incarnation incarnation) {
    if (!isMember(voter, candidate, incarnation)) {
      return;
    }
    TermVotes votes = term(number);
    votes.counted[voter][candidate] = true;
    votes.sent[voter][candidate] = incarnation;
    for (int other = 0; other < nodes; other++) {
      boolean twice = other != candidate && votes.counted[voter][other];
      if (twice && Objects.equals(votes.sent[voter][other], incarnation)) {
        throw simulation.failure(
            "ONE_VOTE_COUNTED",
            "the vote of "
                + Names.id(voter)
                + " counts for both "
                + Names.id(other)
                + " and "
                + Names.id(candidate)
                + " in term "
                + number);
      }
    }
  }

  /// Whether the candidate's membership lists the voter with this data directory ID. Deliberately
  /// avoids the production code's membership lookup, so that a bug there cannot hide itself.
  private boolean isMember(int voter, int candidate, @Nullable Incarnation incarnation) {
    Membership effective = protocol.node(candidate).effectiveMembership();
    // The candidate has no membership before bootstrap. Voting that early is a violation, but a
    // different check reports it.
    if (effective == null) {
      return true;
    }
    return effective.members().stream()
        .filter(member -> member.id().equals(Names.id(voter)))
        .anyMatch(member -> incarnation != null && incarnation.equals(member.incarnation()));
  }

  /// Checks that the leader has a majority of votes, in both voter sets if the configuration is
  /// joint.
  public void requireQuorum(int slot, long number) {
    if (isSoleVoter(slot)) {
      onCampaign(slot, number);
    }
    TermVotes votes = term(number);
    Membership effective = protocol.node(slot).effectiveMembership();
    Predicate<Member> counts =
        member -> {
          int voter = Names.slot(member.id());
          return votes.counted[voter][slot]
              && Objects.equals(votes.sent[voter][slot], member.incarnation());
        };
    if (effective == null || !ReferenceQuorum.hasMajority(effective, counts)) {
      List<NodeId> voters =
          IntStream.range(0, nodes)
              .filter(voter -> votes.counted[voter][slot])
              .mapToObj(Names::id)
              .toList();
      throw simulation.failure(
          "ELECTED_BY_QUORUM",
          Names.id(slot)
              + " became leader of term "
              + number
              + " with votes from "
              + voters
              + ", which are not a quorum of "
              + effective);
    }
    // Forget old terms to bound memory; no node still campaigns in them.
    terms.headMap(number - 64, false).clear();
  }
}
