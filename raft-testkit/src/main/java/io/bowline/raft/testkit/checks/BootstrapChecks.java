package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.MemberIncarnations;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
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

/**
 * How the group was founded: what each machine's directory has written durably. A group is founded
 * once (identity 4): a founding is complete only when every directory that its record names has
 * written that record, and nobody completes another one while a directory lives that is complete
 * under the first.
 */
public final class BootstrapChecks {
  private final Simulation simulation;
  private final @Nullable Incarnation[] directory;
  private final Founding[] written;
  private final MemberIncarnations members;
  private final Set<NodeId> invited = new TreeSet<>();

  /** So many of the first machines found the group; the others may join it. */
  private int founders;

  /**
   * Directories that were lost after they had written a record: it may be completed all the same.
   */
  private int lostWriters;

  /** By founding: the directories that have written its record, lost ones too. */
  private final Map<FoundingId, Set<Incarnation>> writers = new HashMap<>();

  BootstrapChecks(Simulation simulation, MemberIncarnations members, int nodes) {
    this.members = members;
    this.founders = nodes;
    this.simulation = simulation;
    this.directory = new Incarnation[nodes];
    this.written = new Founding[nodes];
    Arrays.fill(written, Founding.FRESH);
  }

  /** How many of the first machines found the group. */
  public int founders() {
    return founders;
  }

  /** Only so many of the first machines found the group. */
  public void founders(int count) {
    founders = count;
  }

  /** The directory on that machine; {@code null} if no process has opened its disk yet. */
  public @Nullable Peer directory(int slot) {
    Incarnation own = directory[slot];
    return own == null ? null : new Peer(Names.id(slot), own);
  }

  /** Whether that member's directory is the one on its machine; of one that names none, any is. */
  public boolean isThere(Member member) {
    Incarnation named = member.incarnation();
    return named == null || named.equals(directory[Names.slot(member.id())]);
  }

  /** A process has opened that directory, and read so from it. */
  void opened(int slot, Incarnation incarnation) {
    if (!incarnation.equals(directory[slot])) {
      directory[slot] = incarnation;
      written[slot] = Founding.FRESH;
    }
  }

  /** Its disk holds nothing of it any more. */
  void wiped(int slot) {
    lostWriters += written[slot].state() == Founding.State.WRITTEN ? 1 : 0;
    directory[slot] = null;
    written[slot] = Founding.FRESH;
  }

  /** A directory's founding is that now, durably. */
  void wrote(int slot, Founding next) {
    Founding before = written[slot];
    Marks marks = simulation.marks();
    if (before.isComplete() && !before.equals(next)) {
      throw fail(slot, "writes " + next + " over " + before);
    }
    marks.hitIf(
        before.state() == Founding.State.WRITTEN && !Objects.equals(before.id(), next.id()),
        LogCoverage.FOUNDING_RECORD_REPLACED);
    written[slot] = next;
    noteWriter(slot, next);
    if (next.isComplete() && !before.isComplete()) {
      completed(slot, next);
    }
  }

  private void noteWriter(int slot, Founding next) {
    FoundingId id = next.id();
    Incarnation own = directory[slot];
    if (id != null && own != null) {
      writers.computeIfAbsent(id, any -> new HashSet<>()).add(own);
    }
  }

  private void completed(int slot, Founding founding) {
    Incarnation own = directory[slot];
    if (own == null || !(names(founding, own) || isAdded(new Peer(Names.id(slot), own)))) {
      throw fail(slot, "is complete under a record that does not name it: " + founding);
    }
    FoundingId id = founding.id();
    requireWrittenByAll(slot, founding);
    for (int other = 0; other < written.length; other++) {
      if (written[other].isComplete() && !Objects.equals(written[other].id(), id)) {
        throw fail(
            slot,
            "completes founding "
                + id
                + " while "
                + Names.id(other)
                + " is complete under "
                + written[other].id());
      }
    }
    simulation.marks().hit(LogCoverage.FOUNDING_COMPLETE);
  }

  /** An operator wants these to be added. */
  void invited(Collection<NodeId> ids) {
    invited.addAll(ids);
  }

  /** It may hear of the entry that names it before that is sent or written (identity 16). */
  private boolean isAdded(Peer joiner) {
    return members.everNamed(joiner) || invited.contains(joiner.id());
  }

  /**
   * The barrier before the first vote: a node that has not written it may still take another one.
   */
  private void requireWrittenByAll(int slot, Founding founding) {
    Membership record = founding.record();
    Set<Incarnation> wrote = writers.getOrDefault(founding.id(), Set.of());
    for (Member member : record == null ? List.<Member>of() : record.members()) {
      if (!wrote.contains(member.incarnation())) {
        throw fail(
            slot,
            "completes founding " + founding.id() + ", which " + member + " has never written");
      }
    }
  }

  private static boolean names(Founding founding, Incarnation incarnation) {
    Membership record = founding.record();
    return record != null
        && record.members().stream().anyMatch(m -> incarnation.equals(m.incarnation()));
  }

  private SimulationFailure fail(int slot, String what) {
    return simulation.failure("FOUNDED_ONCE", Names.id(slot) + " " + what);
  }

  /**
   * Whether nobody is complete and this directory may be lost. If it has written a record, the
   * others may complete that without it, and whoever comes in its place stays out (identity 7): so
   * only as many as the group can do without.
   */
  public boolean mayLose(int slot) {
    boolean hasWritten = written[slot].state() == Founding.State.WRITTEN;
    return !hasBegun() && (!hasWritten || lostWriters + 1 <= (founders - 1) / 2);
  }

  /**
   * Whether that machine's directory of now is no member: the group was founded without it, has not
   * added it yet, or has removed it.
   */
  public boolean staysOut(int slot) {
    return hasBegun() ? !isNamed(slot) : slot >= founders;
  }

  /** Whether any directory is complete: from then on it may acknowledge. */
  boolean hasBegun() {
    return record() != null;
  }

  /** The record under which a directory is complete; {@code null} while none is. */
  @Nullable Membership record() {
    for (Founding one : written) {
      if (one.isComplete()) {
        return one.record();
      }
    }
    return null;
  }

  /** Whether that machine's directory is complete. */
  public boolean isComplete(int slot) {
    return written[slot].isComplete();
  }

  /** Whether every voter's directory is complete, as far as it is still there. */
  public boolean isComplete() {
    Membership now = members.committed();
    return hasBegun()
        && now != null
        && ReferenceQuorum.incoming(now).stream()
            .allMatch(voter -> !isThere(voter) || isComplete(Names.slot(voter.id())));
  }

  /** Whether that node's directory of now is one that the committed membership names. */
  boolean isNamed(int slot) {
    Membership now = members.committed();
    Peer own = directory(slot);
    return now != null && own != null && ReferenceQuorum.names(now, own);
  }

  /** Whether the nodes in these slots are a quorum, by the membership that is committed. */
  public boolean isQuorum(IntPredicate slots) {
    Membership now = members.committed();
    return now == null
        ? IntStream.range(0, founders).filter(slots).count() > founders / 2
        : ReferenceQuorum.agree(now, voter -> isThere(voter) && slots.test(Names.slot(voter.id())));
  }

  /** The index of the committed entry that has removed that machine's directory; 0 if none has. */
  public long removedAt(int slot) {
    Peer own = directory(slot);
    return own == null ? 0 : members.removedAt(own);
  }
}
