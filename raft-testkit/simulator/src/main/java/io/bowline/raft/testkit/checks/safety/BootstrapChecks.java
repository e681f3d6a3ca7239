package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Checks that a group is bootstrapped only once (identity.md rule 4). To bootstrap, the initial
/// replicas agree on a record that lists them all. A replica may complete bootstrap only after
/// every listed replica has written that record durably, and no two existing replicas may have
/// completed bootstrap with different records.
public final class BootstrapChecks {
  private final Simulation simulation;
  private final @Nullable Incarnation[] incarnations;
  private final Founding[] written;
  private final ReferenceMembershipHistory members;
  private final Set<NodeId> invited = new TreeSet<>();

  /// Number of initial members. They run on the lowest-numbered machines; other nodes may join
  /// later.
  private int initialMemberCount;

  /// Number of replicas whose disk was erased after they wrote a bootstrap record (the list of
  /// initial replicas). The others can still complete bootstrap with that record.
  private int lostWriters;

  /// For each bootstrap record (a list of initial replicas), the replicas that have written it to
  /// disk, including those whose disk was erased later.
  private final Map<FoundingId, Set<Incarnation>> writers = new HashMap<>();

  BootstrapChecks(Simulation simulation, ReferenceMembershipHistory members, int nodes) {
    this.members = members;
    this.initialMemberCount = nodes;
    this.simulation = simulation;
    this.incarnations = new Incarnation[nodes];
    this.written = new Founding[nodes];
    Arrays.fill(written, Founding.FRESH);
  }

  /// Returns the number of initial members.
  public int initialMemberCount() {
    return initialMemberCount;
  }

  /// Makes only the first `count` nodes initial members.
  public void setInitialMemberCount(int count) {
    initialMemberCount = count;
  }

  /// Returns the replica in the slot, or `null` if no process has opened its disk yet.
  public @Nullable Peer replica(int slot) {
    Incarnation own = incarnations[slot];
    return own == null ? null : new Peer(Names.id(slot), own);
  }

  /// Whether the data directory with which the member joined still exists on its machine. Always
  /// true if the membership does not record that directory's ID.
  public boolean replicaExists(Member member) {
    Incarnation named = member.incarnation();
    return named == null || named.equals(incarnations[Names.slot(member.id())]);
  }

  /// Records the incarnation (data directory ID) that a starting process found on disk.
  void opened(int slot, Incarnation incarnation) {
    if (!incarnation.equals(incarnations[slot])) {
      incarnations[slot] = incarnation;
      written[slot] = Founding.FRESH;
    }
  }

  /// Records that the node's data directory was erased.
  void wiped(int slot) {
    lostWriters += written[slot].state() == Founding.State.WRITTEN ? 1 : 0;
    incarnations[slot] = null;
    written[slot] = Founding.FRESH;
  }

  /// Called when a node has durably saved its progress in bootstrapping the group. Checks that the
  /// new state is legal, and records it.
  void onBootstrapSaved(int slot, Founding next) {
    Founding before = written[slot];
    Marks marks = simulation.marks();
    if (before.isComplete() && !before.equals(next)) {
      throw fail(slot, "overwrote the completed bootstrap state " + before + " with " + next);
    }
    marks.hitIf(
        before.state() == Founding.State.WRITTEN && !Objects.equals(before.id(), next.id()),
        LogCoverage.FOUNDING_RECORD_REPLACED);
    written[slot] = next;
    noteWriter(slot, next);
    if (next.isComplete() && !before.isComplete()) {
      checkCompletion(slot, next);
    }
  }

  private void noteWriter(int slot, Founding next) {
    FoundingId id = next.id();
    Incarnation own = incarnations[slot];
    if (id != null && own != null) {
      writers.computeIfAbsent(id, _ -> new HashSet<>()).add(own);
    }
  }

  private void checkCompletion(int slot, Founding founding) {
    Incarnation own = incarnations[slot];
    if (own == null
        || !(containsIncarnation(founding, own) || isAdded(new Peer(Names.id(slot), own)))) {
      throw fail(slot, "completed bootstrap with a record that does not name it: " + founding);
    }
    FoundingId id = founding.id();
    requireWrittenByAll(slot, founding);
    for (int other = 0; other < written.length; other++) {
      if (written[other].isComplete() && !Objects.equals(written[other].id(), id)) {
        throw fail(
            slot,
            "completed bootstrap "
                + id
                + ", but "
                + Names.id(other)
                + " has completed "
                + written[other].id());
      }
    }
    simulation.marks().hit(LogCoverage.FOUNDING_COMPLETE);
  }

  /// Records that an operator asked to add these nodes.
  public void onAdditionRequested(Collection<NodeId> ids) {
    invited.addAll(ids);
  }

  /// Whether the joining replica may regard itself as added to the group. An operator's request to
  /// add it is enough, because the replica can learn that it was added before the checks see the
  /// membership entry in a message or on a disk (identity.md rule 16).
  private boolean isAdded(Peer joiner) {
    return members.wasEverMember(joiner) || invited.contains(joiner.id());
  }

  /// Checks that every initial member has written the bootstrap record before this node completes
  /// bootstrap and may vote. A node that has not written the record could still accept a different
  /// one.
  private void requireWrittenByAll(int slot, Founding founding) {
    Membership record = founding.record();
    Set<Incarnation> wrote = writers.getOrDefault(founding.id(), Set.of());
    for (Member member : record == null ? List.<Member>of() : record.members()) {
      if (!wrote.contains(member.incarnation())) {
        throw fail(
            slot,
            "completed bootstrap "
                + founding.id()
                + ", whose record "
                + member
                + " has never written");
      }
    }
  }

  private static boolean containsIncarnation(Founding founding, Incarnation incarnation) {
    Membership record = founding.record();
    return record != null
        && record.members().stream().anyMatch(m -> incarnation.equals(m.incarnation()));
  }

  private SimulationFailure fail(int slot, String what) {
    return simulation.failure("FOUNDED_ONCE", Names.id(slot) + " " + what);
  }

  /// Whether the simulator may erase this replica's disk during bootstrap without costing the group
  /// its quorum. Once a replica has written the list of initial replicas, the others can complete
  /// bootstrap with that list. The erased node then comes back as a new replica that is not listed
  /// (identity.md rule 7), so only a minority may be erased at that point.
  public boolean mayLose(int slot) {
    boolean hasWritten = written[slot].state() == Founding.State.WRITTEN;
    return !isAnyComplete() && (!hasWritten || lostWriters + 1 <= (initialMemberCount - 1) / 2);
  }

  /// Whether the replica in the slot is outside the group: left out of the bootstrap, not yet
  /// added, or removed.
  public boolean isNonMember(int slot) {
    return isAnyComplete() ? !isMember(slot) : slot >= initialMemberCount;
  }

  /// Whether any replica has completed bootstrap and may therefore acknowledge entries.
  boolean isAnyComplete() {
    return record() != null;
  }

  /// Returns the completed bootstrap record, or `null` if no replica has completed one.
  @Nullable Membership record() {
    for (Founding one : written) {
      if (one.isComplete()) {
        return one.record();
      }
    }
    return null;
  }

  /// Whether the replica in the slot has completed bootstrap.
  public boolean isComplete(int slot) {
    return written[slot].isComplete();
  }

  /// Whether every voter that still exists has completed bootstrap.
  public boolean isComplete() {
    Membership now = members.committed();
    return isAnyComplete()
        && now != null
        && ReferenceQuorum.incoming(now).stream()
            .allMatch(voter -> !replicaExists(voter) || isComplete(Names.slot(voter.id())));
  }

  /// Whether the committed membership contains the slot's current replica.
  boolean isMember(int slot) {
    Membership now = members.committed();
    Peer own = replica(slot);
    return now != null && own != null && ReferenceQuorum.contains(now, own);
  }

  /// Whether the selected slots form a quorum of the committed membership.
  public boolean isQuorum(IntPredicate slots) {
    Membership now = members.committed();
    return now == null
        ? IntStream.range(0, initialMemberCount).filter(slots).count() > initialMemberCount / 2
        : ReferenceQuorum.hasMajority(
            now, voter -> replicaExists(voter) && slots.test(Names.slot(voter.id())));
  }

  /// Returns the index of the committed entry that removed the slot's replica, or 0 if there is
  /// none.
  public long removedAt(int slot) {
    Peer own = replica(slot);
    return own == null ? 0 : members.removedAt(own);
  }
}
