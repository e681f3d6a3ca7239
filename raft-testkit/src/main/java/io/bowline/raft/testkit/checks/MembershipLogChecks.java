package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/** The memberships in one node's log: one change at a time, and all of them found by a start. */
final class MembershipLogChecks {
  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final int slot;
  private final TreeMap<Long, Membership> held = new TreeMap<>();
  private final Set<MembershipAt> everWritten = new HashSet<>();

  MembershipLogChecks(Simulation simulation, ProtocolChecks protocol, int slot) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.slot = slot;
  }

  /** A start has recovered that log, and has read those memberships in it. */
  void opened(LogTermModel recovered, LogShape read) {
    held.clear();
    List<MembershipAt> expected = in(recovered, read.before().index());
    for (MembershipAt at : expected) {
      held.put(at.id().index(), at.membership());
    }
    if (!expected.equals(read.memberships())) {
      throw fail(
          "RECOVERED_MEMBERSHIPS",
          "wrote " + expected + ", a start has read " + read.memberships());
    }
  }

  /** Those among all that was ever written here that this log holds, oldest first. */
  private List<MembershipAt> in(LogTermModel log, long behind) {
    return everWritten.stream()
        .filter(at -> at.id().index() > behind && log.holds(at.id().index(), at.id().term()))
        .sorted(Comparator.comparingLong(at -> at.id().index()))
        .toList();
  }

  /** The entries from there on are gone. */
  void truncated(long first) {
    simulation.marks().hitIf(held.ceilingKey(first) != null, LogCoverage.TRUNCATED_MEMBERSHIP);
    held.tailMap(first, true).clear();
  }

  /** A snapshot stands for the whole log, and brings the last one that it stands for. */
  void installed(MembershipAt at) {
    held.clear();
    if (at.id().index() > 0) {
      held.put(at.id().index(), at.membership());
    }
  }

  /** One is written by a node that is in that term. */
  void appends(MembershipAt at, long term) {
    long before = held.isEmpty() ? 0 : held.lastKey();
    boolean leads = protocol.leads(slot, term);
    if (leads && protocol.committed().lastTerm() < term) {
      throw fail(
          "CHANGE_IN_OWN_TERM",
          "membership at "
              + at.id()
              + ", committed is nothing of its term: "
              + protocol.committed());
    }
    if (leads && before > protocol.commitIndex()) {
      throw fail(
          "ONE_CHANGE_AT_A_TIME",
          "membership at " + at.id() + " while the one at " + before + " is not committed");
    }
    held.put(at.id().index(), at.membership());
    everWritten.add(at);
  }

  private SimulationFailure fail(String check, String what) {
    return simulation.failure(check, Names.id(slot) + ": " + what);
  }
}
