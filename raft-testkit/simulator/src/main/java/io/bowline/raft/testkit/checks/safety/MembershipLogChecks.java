package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/// Checks the membership entries in one node's log. A leader may append one only after the previous
/// one and an entry of its own term have committed. A restart must recover all of them.
final class MembershipLogChecks {
  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final int slot;

  /// Whether the Raft stage calls the storage itself, before it reports its commit index.
  private final boolean appendsInline;

  private final TreeMap<Long, Membership> held = new TreeMap<>();
  private final Set<MembershipAt> everWritten = new HashSet<>();

  MembershipLogChecks(
      Simulation simulation, ProtocolChecks protocol, int slot, boolean appendsInline) {
    this.appendsInline = appendsInline;
    this.simulation = simulation;
    this.protocol = protocol;
    this.slot = slot;
  }

  /// Checks that recovery found exactly the membership entries that the recovered log contains.
  void opened(LogTermModel recovered, LogShape read) {
    held.clear();
    List<MembershipAt> expected = membershipsIn(recovered, read.before().index());
    for (MembershipAt at : expected) {
      held.put(at.id().index(), at.membership());
    }
    if (!expected.equals(read.memberships())) {
      throw fail(
          "RECOVERED_MEMBERSHIPS",
          "wrote the memberships " + expected + ", but recovered " + read.memberships());
    }
  }

  /// Returns the membership entries written by this node that the log contains after the index,
  /// oldest first.
  private List<MembershipAt> membershipsIn(LogTermModel log, long afterIndex) {
    return everWritten.stream()
        .filter(at -> at.id().index() > afterIndex && log.contains(at.id().index(), at.id().term()))
        .sorted(Comparator.comparingLong(at -> at.id().index()))
        .toList();
  }

  /// Forgets the memberships from index `first` on.
  void truncated(long first) {
    simulation.marks().hitIf(held.ceilingKey(first) != null, LogCoverage.TRUNCATED_MEMBERSHIP);
    held.tailMap(first, true).clear();
  }

  /// Forgets the membership entries of the old log and keeps only the membership of the snapshot
  /// that the node has installed.
  void installed(MembershipAt at) {
    held.clear();
    if (at.id().index() > 0) {
      held.put(at.id().index(), at.membership());
    }
  }

  /// Checks a membership entry that the node writes while in the given term.
  void onAppend(MembershipAt at, long term) {
    long before = held.isEmpty() ? 0 : held.lastKey();
    boolean leads = protocol.isLeader(slot, term);
    if (leads && appendsInline) {
      simulation.world(
          simulation.now(),
          slot,
          "check membership entry",
          () -> requireCommitted(at, term, before));
    } else if (leads) {
      requireCommitted(at, term, before);
    }
    held.put(at.id().index(), at.membership());
    everWritten.add(at);
  }

  private void requireCommitted(MembershipAt at, long term, long before) {
    if (protocol.committed().lastTerm() < term) {
      throw fail(
          "CHANGE_IN_OWN_TERM",
          "appended a membership at "
              + at.id()
              + " before committing an entry of its term; the committed log is "
              + protocol.committed());
    }
    if (before > protocol.commitIndex()) {
      throw fail(
          "ONE_CHANGE_AT_A_TIME",
          "appended a membership at "
              + at.id()
              + " before the membership at "
              + before
              + " committed");
    }
  }

  private SimulationFailure fail(String check, String what) {
    return simulation.failure(check, Names.id(slot) + ": " + what);
  }
}
