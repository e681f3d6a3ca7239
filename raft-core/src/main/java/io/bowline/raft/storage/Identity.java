package io.bowline.raft.storage;

import io.bowline.raft.disk.Fields;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.StartPair;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the replica that owns a storage, and records its bootstrap state (durability F0).
 * Immutable.
 *
 * @param incarnation random ID assigned when the replica was created
 * @param before earlier incarnations whose log segments may remain, oldest first
 * @param list the initial membership passed to bootstrap
 * @param founding the bootstrap record and its state (identity 1)
 * @param starts the current and recent boot IDs (identity 11)
 * @param past whether the replica joined its group, and its forced recoveries
 * @param fence why the storage must not be opened (identity 12), or {@code null} if it is not
 *     fenced
 */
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

  /** Copies the list of earlier incarnations. */
  public Identity {
    before = List.copyOf(before);
  }

  /**
   * Creates the identity of a new replica.
   *
   * @param founding fresh or joining; if joining, {@code list} contains only this node
   */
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

  /**
   * Returns the identity of a new replica that takes over this directory. It has a new incarnation
   * and a reset boot counter, and is not fenced (identity 16, 19).
   */
  public Identity reborn(Incarnation next, Founding ofGroup, Past since, long nonce) {
    List<Incarnation> earlier =
        new ArrayList<>(
            before.subList(
                Math.max(0, before.size() + 1 - MAX_EARLIER_INCARNATIONS), before.size()));
    earlier.add(incarnation);
    return new Identity(
        cluster, group, node, next, earlier, list, ofGroup, Starts.first(nonce), since, null);
  }

  /**
   * Former name of {@link #list()}.
   *
   * @deprecated use {@link #list()}
   */
  @Deprecated
  public Membership initial() {
    return list;
  }

  /** Returns the current boot ID: the counter and nonce that identify this start of the replica. */
  public StartPair current() {
    return starts.current();
  }

  /** Returns the boot counter, which increases by one on every start. */
  public long startCounter() {
    return starts.counter();
  }

  /** Returns whether {@code pair} is one of this replica's last 4,096 boot IDs (identity 12). */
  public boolean holds(StartPair pair) {
    return starts.holds(pair);
  }

  /**
   * Returns whether the replica is fenced (barred from running), for example because a peer found
   * it to be a restored copy.
   */
  public boolean fenced() {
    return fence != null;
  }

  /**
   * Returns the identity for the replica's next start, with an incremented boot counter and the
   * given nonce.
   */
  public Identity nextStart(long nonce) {
    return with(founding, starts.next(nonce), fence);
  }

  /**
   * Returns a copy with an advanced bootstrap state (identity 2 to 4).
   *
   * @throws IllegalStateException if the transition is not allowed
   */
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

  /**
   * Returns a copy that is fenced, so that no node can start with it. The reason is truncated to
   * 1,000 characters.
   */
  public Identity fencedBecause(String why) {
    String reason = why.isBlank() ? "no reason was given" : why;
    return with(
        founding, starts, reason.substring(0, Math.min(reason.length(), MAX_FENCE_REASON_LENGTH)));
  }

  /**
   * Returns a copy that is no longer fenced, so that a node can start once an offline operation has
   * finished.
   */
  public Identity unfenced() {
    return with(founding, starts, null);
  }

  /**
   * Throws {@link IllegalStateException} unless bootstrap is complete. No vote or entry may be
   * written before then (durability O2).
   */
  public void requireFounded() {
    if (!founding.isComplete()) {
      throw new IllegalStateException(
          "cannot write before bootstrap is complete (identity 6): the state is "
              + founding.state());
    }
  }

  /** Throws if this identity belongs to another cluster, group or node (identity 6). */
  public void requireOwner(String where, ClusterId ofCluster, GroupId ofGroup, NodeId ofNode)
      throws StorageException {
    requireSame(where, "cluster", cluster.value(), ofCluster.value());
    requireSame(where, "group", group.value(), ofGroup.value());
    requireSame(where, "node", node.value(), ofNode.value());
  }

  /** Throws if the owner name found in a file differs from the expected one. */
  public static void requireSame(String where, String what, String found, String wanted)
      throws StorageException {
    if (!found.equals(wanted)) {
      throw new StorageException(
          where
              + " belongs to "
              + what
              + " '"
              + found
              + "', not to '"
              + wanted
              + "': give each node, group and cluster a directory of its own");
    }
  }

  /** Throws if the replica is fenced, that is, barred from running (identity 12). */
  public void requireNotFenced(String where) throws StorageException {
    if (fenced()) {
      throw new StorageException(where + " is fenced: " + fence + ". " + StorageException.COPIES);
    }
  }

  private Identity with(Founding ofGroup, Starts all, @Nullable String why) {
    return new Identity(cluster, group, node, incarnation, before, list, ofGroup, all, past, why);
  }

  /** Returns whether {@code other} is this replica's current incarnation or an earlier one. */
  public boolean owns(Incarnation other) {
    return incarnation.equals(other) || before.contains(other);
  }

  /**
   * A replica's history of joining and forced recovery.
   *
   * @param joined whether it was created by a join or renewal, rather than as an initial member
   * @param recoveries the last 64 forced recoveries, oldest first
   */
  public record Past(boolean joined, List<Recovered> recoveries) {
    private static final int KEPT = 64;

    /** Keeps the newest recoveries. */
    public Past {
      recoveries =
          List.copyOf(recoveries.subList(Math.max(0, recoveries.size() - KEPT), recoveries.size()));
    }

    /** Returns a copy with one more recovery. */
    public Past and(Recovered next) {
      List<Recovered> all = new ArrayList<>(recoveries);
      all.add(next);
      return new Past(joined, all);
    }

    /**
     * Returns whether a forced recovery carried over the entries up to {@code index} from the
     * earlier group with the given bootstrap ID.
     */
    public boolean inherits(FoundingId founding, long index) {
      return recoveries.stream()
          .anyMatch(one -> one.from().equals(founding) && index < one.entry().index());
    }
  }

  /**
   * One forced recovery (identity 19).
   *
   * @param from the bootstrap ID before the recovery
   * @param entry the single-member membership entry that it appended; earlier entries belong to
   *     {@code from}
   */
  public record Recovered(FoundingId from, EntryId entry) {}

  /**
   * A replica's boot ID history (identity 11).
   *
   * @param counter the number of the latest start, beginning at 1
   * @param nonces the random nonces of the last 4,096 starts, oldest first
   */
  public record Starts(long counter, List<Long> nonces) {
    /** The number of boot IDs that are retained. */
    public static final int KEPT = 4096;

    /** Checks that the number of nonces matches the counter. */
    public Starts {
      nonces = List.copyOf(nonces);
      if (!Fields.isSane(counter) || nonces.size() != Math.min(counter, KEPT)) {
        throw new IllegalArgumentException(
            nonces.size() + " nonces do not match boot counter " + counter);
      }
    }

    /** Creates the history for a replica's first start. */
    public static Starts first(long nonce) {
      return new Starts(1, List.of(nonce));
    }

    /** Returns a copy with one more start. */
    public Starts next(long nonce) {
      List<Long> kept =
          new ArrayList<>(nonces.subList(Math.max(0, nonces.size() + 1 - KEPT), nonces.size()));
      kept.add(nonce);
      return new Starts(counter + 1, kept);
    }

    /** Returns the latest boot ID. */
    public StartPair current() {
      return new StartPair(counter, nonces.get(nonces.size() - 1));
    }

    /**
     * Returns whether the history contains this boot ID. A restored copy lacks the boot IDs that
     * its original used after the copy was made.
     */
    public boolean holds(StartPair pair) {
      long ago = counter - pair.counter();
      return ago >= 0
          && ago < nonces.size()
          && nonces.get(nonces.size() - 1 - (int) ago) == pair.nonce();
    }

    @Override
    public String toString() {
      return "start " + counter;
    }
  }
}
