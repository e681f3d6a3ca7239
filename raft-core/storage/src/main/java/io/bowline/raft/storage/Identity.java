package io.bowline.raft.storage;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.BootId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Identifies the replica that owns a storage, and records how far it has got in creating or
/// joining its group (durability.md rule F0). Immutable.
///
/// A custom storage chooses its own encoding, and replaces the stored identity atomically. It can
/// store the names by their `value()`, an incarnation by [Incarnation#toString], a membership by
/// [Membership#encode], and `founding` as its state's name and its record. It must keep every
/// component, including all the nonces of `starts`, with two exceptions: `before` and
/// [Past#recoveries] are always empty, because only the built-in storage's offline commands and
/// rebuilds add to them.
///
/// @param incarnation random ID assigned when the replica was created
/// @param before the IDs of earlier replicas in this directory whose log files may remain, oldest
///   first
/// @param list the initial membership passed to bootstrap
/// @param founding the group's agreed initial membership, and the progress of bootstrap
///   (identity.md rule 1)
/// @param starts the boot IDs (a counter and a random number) of the current and recent starts
///   (identity.md rule 11)
/// @param past whether the replica joined an existing group, and the forced recoveries that an
///   operator ran on it
/// @param fence why the storage must not be opened (identity.md rule 12), or `null` if it may be
///   opened
public record Identity(
    ClusterId cluster,
    GroupId group,
    NodeId node,
    Incarnation incarnation,
    List<Incarnation> before,
    Membership list,
    Founding founding,
    Starts starts,
    Past past,
    @Nullable String fence) {
  private static final int MAX_FENCE_REASON_LENGTH = 1_000;
  private static final int MAX_EARLIER_INCARNATIONS = 4096;

  /// Copies the list of earlier incarnations.
  public Identity {
    before = List.copyOf(before);
  }

  /// Creates the identity of a new replica.
  ///
  /// @param founding the initial bootstrap state, which says whether the replica creates a group or
  ///   joins one; if it joins, `list` contains only this node
  public static Identity begun(
      ClusterId cluster,
      GroupId group,
      NodeId node,
      Incarnation incarnation,
      Membership list,
      Founding founding,
      long nonce) {
    Past past = new Past(founding.state() == Founding.State.JOINING, List.of());
    return new Identity(
        cluster,
        group,
        node,
        incarnation,
        List.of(),
        list,
        founding,
        Starts.first(nonce),
        past,
        null);
  }

  /// Returns the identity of a new replica that takes over this replica's directory. It has a new
  /// incarnation (random replica ID), counts its starts from 1 again, and may run even if this
  /// replica was barred from running (identity.md rules 16, 19).
  public Identity reborn(Incarnation next, Founding ofGroup, Past since, long nonce) {
    List<Incarnation> earlier =
        new ArrayList<>(
            before.subList(
                Math.max(0, before.size() + 1 - MAX_EARLIER_INCARNATIONS), before.size()));
    earlier.add(incarnation);
    return new Identity(
        cluster, group, node, next, earlier, list, ofGroup, Starts.first(nonce), since, null);
  }

  /// Returns the current boot ID: the counter and nonce that identify this start of the replica.
  public BootId current() {
    return starts.current();
  }

  /// Returns the boot counter, which increases by one on every start.
  public long startCounter() {
    return starts.counter();
  }

  /// Returns whether `bootId` identifies one of this replica's last 4,096 starts. If a peer
  /// remembers a start that is missing here, this storage may be an old copy (identity.md rule 12).
  public boolean holds(BootId bootId) {
    return starts.holds(bootId);
  }

  /// Returns whether the replica is fenced (barred from running), for example because a peer found
  /// it to be a restored copy.
  public boolean fenced() {
    return fence != null;
  }

  /// Returns the identity for the replica's next start, with an incremented boot counter and the
  /// given nonce.
  public Identity nextStart(long nonce) {
    return with(founding, starts.next(nonce), fence);
  }

  /// Returns a copy in which bootstrap, the initial members' agreement to form the group, has
  /// progressed to `next` (identity.md rules 2 to 4).
  ///
  /// @throws IllegalStateException if the transition is not allowed
  public Identity movedTo(Founding next) {
    if (founding.isComplete()) {
      throw new IllegalStateException(
          "cannot change bootstrap state: already complete with bootstrap ID " + founding.id());
    }
    if (next.state().compareTo(founding.state()) < 0) {
      throw new IllegalStateException(
          "cannot move bootstrap state backwards from " + founding.state() + " to " + next.state());
    }
    if (founding.mayHaveLog() && (!next.isComplete() || founding.excludes(next))) {
      throw new IllegalStateException(
          "the log belongs to bootstrap ID "
              + founding.id()
              + " and cannot join bootstrap ID "
              + next.id());
    }
    return with(next, starts, fence);
  }

  /// Returns a copy that is fenced, so that no node can start with it. The reason is truncated to
  /// 1,000 characters.
  public Identity fencedBecause(String why) {
    String reason = why.isBlank() ? "no reason was given" : why;
    return with(
        founding, starts, reason.substring(0, Math.min(reason.length(), MAX_FENCE_REASON_LENGTH)));
  }

  /// Returns a copy without the fence that prevents a node from starting. Offline commands such as
  /// restore set that fence while they rewrite a directory, and remove it when they finish.
  public Identity unfenced() {
    return with(founding, starts, null);
  }

  /// Throws [IllegalStateException] unless bootstrap is complete. No vote or entry may be written
  /// before then (durability.md rule O2).
  public void requireFounded() {
    if (!founding.isComplete()) {
      throw new IllegalStateException(
          "cannot write before bootstrap is complete (identity 6): the state is "
              + founding.state());
    }
  }

  /// Throws if this identity belongs to another cluster, group or node (durability.md rule F0).
  public void requireOwner(String where, ClusterId ofCluster, GroupId ofGroup, NodeId ofNode)
      throws StorageException {
    requireSame(where, "cluster", cluster.value(), ofCluster.value());
    requireSame(where, "group", group.value(), ofGroup.value());
    requireSame(where, "node", node.value(), ofNode.value());
  }

  /// Throws if the owner name found in a file differs from the expected one.
  public static void requireSame(String where, String what, String found, String wanted)
      throws StorageException {
    if (!found.equals(wanted)) {
      throw new StorageException(
          "the data in "
              + where
              + " belongs to "
              + what
              + " '"
              + found
              + "', not to '"
              + wanted
              + "': give each node, group and cluster a directory of its own");
    }
  }

  /// Throws if the replica is fenced, that is, barred from running (identity.md rule 12).
  public void requireNotFenced(String where) throws StorageException {
    if (fenced()) {
      // Earlier releases stored fences that name their recover command.
      String remedy =
          String.valueOf(fence).contains("bowline recover")
              ? "bowline disaster has replaced that command: see docs/operations/recover.md"
              : StorageException.COPIES;
      throw new StorageException(where + " is fenced: " + fence + ". " + remedy);
    }
  }

  private Identity with(Founding ofGroup, Starts all, @Nullable String why) {
    return new Identity(cluster, group, node, incarnation, before, list, ofGroup, all, past, why);
  }

  /// Returns whether `other` is the ID of this replica, or of an earlier replica whose directory
  /// and log it took over.
  public boolean owns(Incarnation other) {
    return incarnation.equals(other) || before.contains(other);
  }

  /// Records how a replica entered its group, and each time that an operator forced it to continue
  /// alone after the majority was lost.
  ///
  /// @param joined whether it was created to join an existing group, rather than as an initial
  ///   member
  /// @param recoveries the last 64 forced recoveries, oldest first
  public record Past(boolean joined, List<Recovered> recoveries) {
    private static final int KEPT = 64;

    /// Copies the list of forced recoveries, keeping only the newest 64.
    public Past {
      recoveries =
          List.copyOf(recoveries.subList(Math.max(0, recoveries.size() - KEPT), recoveries.size()));
    }

    /// Returns a copy with `next` added to the history of forced recoveries.
    public Past and(Recovered next) {
      List<Recovered> all = new ArrayList<>(recoveries);
      all.add(next);
      return new Past(joined, all);
    }

    /// Returns whether this replica inherited the entries up to `index` from the group that
    /// `founding` identifies. That happens in a forced recovery, which creates a new group from one
    /// survivor's log.
    public boolean inherits(FoundingId founding, long index) {
      return recoveries.stream()
          .anyMatch(one -> one.from().equals(founding) && index < one.entry().index());
    }
  }

  /// Records one forced recovery, in which an operator made this replica the only member of a new
  /// group after the majority was lost (identity.md rule 19).
  ///
  /// @param from the bootstrap ID, which identifies the group as it was before the recovery
  /// @param entry the single-member membership entry that the recovery appended; earlier entries
  ///   were written by the old group
  public record Recovered(FoundingId from, EntryId entry) {}

  /// The history of a replica's starts. Each start is identified by a boot ID, which consists of a
  /// counter and a random nonce. Peers remember it in order to detect a replica restored from an
  /// old copy (identity.md rule 11).
  ///
  /// @param counter the number of the latest start, beginning at 1
  /// @param nonces the random nonces of the last 4,096 starts, oldest first
  public record Starts(long counter, List<Long> nonces) {
    /// The number of most recent starts of the replica that the history retains.
    public static final int KEPT = 4096;

    /// Checks that there is one nonce for each counted start, up to the retention limit.
    public Starts {
      nonces = List.copyOf(nonces);
      if (!FieldCodec.isSane(counter) || nonces.size() != Math.min(counter, KEPT)) {
        throw new IllegalArgumentException(
            "invalid history of replica starts: "
                + nonces.size()
                + " nonces (random start IDs) are stored, but "
                + counter
                + " starts need one each, up to "
                + KEPT);
      }
    }

    /// Creates the history for a replica's first start.
    public static Starts first(long nonce) {
      return new Starts(1, List.of(nonce));
    }

    /// Returns a copy that records one more start of the replica, identified by the random `nonce`.
    public Starts next(long nonce) {
      List<Long> kept =
          new ArrayList<>(nonces.subList(Math.max(0, nonces.size() + 1 - KEPT), nonces.size()));
      kept.add(nonce);
      return new Starts(counter + 1, kept);
    }

    /// Returns the counter and nonce that identify the replica's latest start.
    public BootId current() {
      return new BootId(counter, nonces.getLast());
    }

    /// Returns whether the history contains the start that `bootId` identifies. A directory
    /// restored from a backup lacks the starts that happened after the backup, which is how it is
    /// detected.
    public boolean holds(BootId bootId) {
      long ago = counter - bootId.counter();
      return ago >= 0
          && ago < nonces.size()
          && nonces.get(nonces.size() - 1 - (int) ago) == bootId.nonce();
    }

    /// Returns whether a start is too old for this history to tell whether it happened.
    ///
    /// @param bootId identifies the start
    /// @return true if its counter is below that of the oldest retained start
    public boolean hasForgotten(BootId bootId) {
      return bootId.counter() <= counter - nonces.size();
    }

    @Override
    public String toString() {
      return "start " + counter;
    }
  }
}
