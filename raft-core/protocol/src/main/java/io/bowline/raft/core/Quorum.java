package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import java.util.List;
import java.util.function.Predicate;

/// Quorum arithmetic. A quorum is a majority of the voters or, in a joint configuration, a majority
/// of both the old and the new voters (§5.2, §6). Arrays are indexed by position in
/// [Membership#members]; the values of learners are ignored.
final class Quorum {
  /// The state of an election.
  enum Verdict {
    PENDING,
    WON,
    LOST
  }

  static final byte UNKNOWN = 0;
  static final byte YES = 1;
  static final byte NO = 2;

  private Quorum() {}

  /// Returns the highest value that a quorum has reached. Used for match indexes (§5.3), heartbeat
  /// rounds, contact times and lease expiries.
  static long quorumValue(Membership membership, long[] values) {
    return quorumValue(membership.members(), values);
  }

  static long quorumValue(List<Member> members, long[] values) {
    long incoming = majorityValue(members, false, values);
    return isJoint(members) ? Math.min(incoming, majorityValue(members, true, values)) : incoming;
  }

  /// Returns the highest value reached by a majority of one voter set, or `Long.MAX_VALUE` if the
  /// set is empty.
  private static long majorityValue(List<Member> members, boolean outgoing, long[] values) {
    int majority = majority(members, outgoing);
    long best = Long.MIN_VALUE;
    for (int i = 0; i < members.size(); i++) {
      if (isVoter(members.get(i), outgoing) && values[i] > best) {
        int reached = 0;
        for (int j = 0; j < members.size(); j++) {
          if (isVoter(members.get(j), outgoing) && values[j] >= values[i]) {
            reached++;
          }
        }
        if (reached >= majority) {
          best = values[i];
        }
      }
    }
    return majority == 0 ? Long.MAX_VALUE : best;
  }

  /// Returns whether the members that satisfy the predicate form a quorum.
  static boolean isReached(Membership membership, Predicate<Peer> counts) {
    List<Member> members = membership.members();
    byte[] votes = new byte[members.size()];
    for (int i = 0; i < votes.length; i++) {
      Peer peer = members.get(i).peer();
      votes[i] = peer != null && counts.test(peer) ? YES : NO;
    }
    return vote(members, votes) == Verdict.WON;
  }

  /// Tallies votes. A joint election is won with both majorities, and lost once either is
  /// impossible.
  static Verdict vote(Membership membership, byte[] votes) {
    return vote(membership.members(), votes);
  }

  static Verdict vote(List<Member> members, byte[] votes) {
    Invariant.VOTES_OF_MEMBERS.require(
        votes.length == members.size(), votes.length, members.size());
    Verdict incoming = majorityVote(members, false, votes);
    if (!isJoint(members)) {
      return incoming;
    }
    Verdict outgoing = majorityVote(members, true, votes);
    if (incoming == outgoing) {
      return incoming;
    }
    return incoming == Verdict.LOST || outgoing == Verdict.LOST ? Verdict.LOST : Verdict.PENDING;
  }

  /// Tallies the votes of one voter set. An empty set counts as won.
  private static Verdict majorityVote(List<Member> members, boolean outgoing, byte[] votes) {
    int yes = 0;
    int undecided = 0;
    for (int i = 0; i < members.size(); i++) {
      if (isVoter(members.get(i), outgoing)) {
        yes += votes[i] == YES ? 1 : 0;
        undecided += votes[i] == UNKNOWN ? 1 : 0;
      }
    }
    int majority = majority(members, outgoing);
    if (yes >= majority) {
      return Verdict.WON;
    }
    return yes + undecided >= majority ? Verdict.PENDING : Verdict.LOST;
  }

  private static int majority(List<Member> members, boolean outgoing) {
    int voters = 0;
    for (int i = 0; i < members.size(); i++) {
      voters += isVoter(members.get(i), outgoing) ? 1 : 0;
    }
    return voters == 0 ? 0 : voters / 2 + 1;
  }

  private static boolean isJoint(List<Member> members) {
    for (int i = 0; i < members.size(); i++) {
      if (members.get(i).role().isJoint()) {
        return true;
      }
    }
    return false;
  }

  private static boolean isVoter(Member member, boolean outgoing) {
    return outgoing ? member.role().votesOutgoing() : member.role().votesIncoming();
  }
}
