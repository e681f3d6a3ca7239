package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Votes by the one who counts them (identity 13): a grant counts when it reaches a node that asks
 * in that term and whose membership, as its entries and the founding record say, names that very
 * directory. Each voter, as it is named, counts for one candidate a term, and who leads was made so
 * by a majority of them.
 */
final class VoteTally {
  /** The grants of one term. */
  private static final class Term {
    /** Which directory has granted: by voter and candidate. */
    final @Nullable Incarnation[][] sent;

    /** Whether that grant counts. */
    final boolean[][] counted;

    Term(int nodes) {
      sent = new Incarnation[nodes][nodes];
      counted = new boolean[nodes][nodes];
    }
  }

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final int nodes;
  private final TreeMap<Long, Term> terms = new TreeMap<>();

  /** The newest term in which each node has asked for votes. */
  private final long[] asking;

  VoteTally(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.nodes = nodes;
    this.asking = new long[nodes];
  }

  private Term term(long number) {
    return terms.computeIfAbsent(number, t -> new Term(nodes));
  }

  /** It asks for votes: its own one counts, once its ballot is durable as its request needs it. */
  void asks(int candidate, long number) {
    asking[candidate] = number;
    counts(candidate, candidate, number, protocol.node(candidate).incarnation());
  }

  /** Whether it is the only voter by its log: then it asks nobody, and leads by its own vote. */
  boolean isAlone(int slot) {
    Membership effective = protocol.node(slot).effective();
    Peer own = protocol.foundings().directory(slot);
    return effective != null
        && own != null
        && ReferenceQuorum.agree(effective, voter -> ReferenceQuorum.is(voter, own));
  }

  void granted(int voter, int candidate, long number) {
    term(number).sent[voter][candidate] = protocol.node(voter).incarnation();
  }

  /** A grant has arrived. */
  void heard(int voter, int candidate, long number) {
    Incarnation directory = term(number).sent[voter][candidate];
    if (asking[candidate] == number && directory != null) {
      counts(voter, candidate, number, directory);
    }
  }

  private void counts(int voter, int candidate, long number, @Nullable Incarnation directory) {
    if (!isNamed(voter, candidate, directory)) {
      return;
    }
    Term votes = term(number);
    votes.counted[voter][candidate] = true;
    votes.sent[voter][candidate] = directory;
    for (int other = 0; other < nodes; other++) {
      boolean twice = other != candidate && votes.counted[voter][other];
      if (twice && Objects.equals(votes.sent[voter][other], directory)) {
        throw simulation.failure(
            "ONE_VOTE_COUNTED",
            Names.id(voter)
                + " counts for "
                + Names.id(other)
                + " and "
                + Names.id(candidate)
                + " in term "
                + number);
      }
    }
  }

  /**
   * Whether the membership in the candidate's log counts that directory for that voter. Looked up
   * here: the core's own look may be what is wrong.
   */
  private boolean isNamed(int voter, int candidate, @Nullable Incarnation directory) {
    Membership effective = protocol.node(candidate).effective();
    if (effective == null) { // nobody is complete, and nobody may vote: that is another check's
      return true;
    }
    return effective.members().stream()
        .filter(member -> member.id().equals(Names.id(voter)))
        .anyMatch(member -> directory != null && directory.equals(member.incarnation()));
  }

  /** It leads that term: a majority of the voters counts for it, of both sides if there are two. */
  void requireQuorum(int slot, long number) {
    if (isAlone(slot)) {
      asks(slot, number);
    }
    Term votes = term(number);
    Membership effective = protocol.node(slot).effective();
    Predicate<Member> counts =
        member -> {
          int voter = Names.slot(member.id());
          return votes.counted[voter][slot]
              && Objects.equals(votes.sent[voter][slot], member.incarnation());
        };
    if (effective == null || !ReferenceQuorum.agree(effective, counts)) {
      List<NodeId> voters =
          IntStream.range(0, nodes)
              .filter(voter -> votes.counted[voter][slot])
              .mapToObj(Names::id)
              .toList();
      throw simulation.failure(
          "ELECTED_BY_QUORUM",
          Names.id(slot) + " leads " + number + " by " + voters + " of " + effective);
    }
    terms.headMap(number - 64, false).clear(); // nobody asks in them any more
  }
}
