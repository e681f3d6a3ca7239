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
 * The owner of a directory, and the state of its founding (durability F0).
 *
 * @param incarnation drawn when the directory was made
 * @param before earlier incarnations whose segments may still be here, oldest first
 * @param list the membership as it was given to the bootstrap
 * @param founding the founding record, and whether it is complete (identity 1)
 * @param starts this start and those before it (identity 11)
 * @param past how it came to its group
 * @param fence why it may not be opened any more (identity 12); {@code null} if it may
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
  private static final int LONGEST_REASON = 1_000;
  private static final int MOST_BEFORE = 4096;

  /** Keeps the list of earlier incarnations. */
  public Identity {
    before = List.copyOf(before);
  }

  /**
   * Of a directory that is made now.
   *
   * @param founding fresh, or joining: then the list has this node alone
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
   * The same directory under a new incarnation, which was never started and is not fenced (identity
   * 16, 19).
   */
  public Identity reborn(Incarnation next, Founding ofGroup, Past since, long nonce) {
    List<Incarnation> earlier =
        new ArrayList<>(
            before.subList(Math.max(0, before.size() + 1 - MOST_BEFORE), before.size()));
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

  /** This start. */
  public StartPair current() {
    return starts.current();
  }

  /** The number of this start: one more than of the one before. */
  public long startCounter() {
    return starts.counter();
  }

  /** Whether one of the last 4,096 starts of this directory was that one (identity 12). */
  public boolean holds(StartPair pair) {
    return starts.holds(pair);
  }

  /** Whether it was told that it is a copy. */
  public boolean fenced() {
    return fence != null;
  }

  /** The same directory, started once more. */
  public Identity nextStart(long nonce) {
    return with(founding, starts.next(nonce), fence);
  }

  /** The same directory, further in its founding (identity 2 to 4). */
  public Identity movedTo(Founding next) {
    if (founding.isComplete()) {
      throw new IllegalStateException(
          "the founding is complete under " + founding.id() + ", and stays so");
    }
    if (next.state().compareTo(founding.state()) < 0) {
      throw new IllegalStateException(
          "a founding that is " + founding.state() + " is not " + next.state() + " again");
    }
    if (founding.mayHaveLog() && (!next.isComplete() || founding.excludes(next))) {
      throw new IllegalStateException(
          "its log is of founding " + founding.id() + ", and does not enter " + next.id());
    }
    return with(next, starts, fence);
  }

  /** The same directory, fenced. */
  public Identity fencedBecause(String why) {
    String reason = why.isBlank() ? "no reason was given" : why;
    return with(founding, starts, reason.substring(0, Math.min(reason.length(), LONGEST_REASON)));
  }

  /** The same directory, no longer fenced: what was begun on it has ended. */
  public Identity unfenced() {
    return with(founding, starts, null);
  }

  /** durability O2: nothing that could be promised is written before the group is founded. */
  public void requireFounded() {
    if (!founding.isComplete()) {
      throw new IllegalStateException(
          "a write before the founding is complete (identity 6): it is " + founding.state());
    }
  }

  /** Refuses the directory of somebody else (identity 6). */
  public void requireOwner(String where, ClusterId ofCluster, GroupId ofGroup, NodeId ofNode)
      throws StorageException {
    requireSame(where, "cluster", cluster.value(), ofCluster.value());
    requireSame(where, "group", group.value(), ofGroup.value());
    requireSame(where, "node", node.value(), ofNode.value());
  }

  /** Refuses a file or a directory that names another owner, with both names. */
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

  /** Refuses a directory that was told that it is a copy (identity 12). */
  public void requireNotFenced(String where) throws StorageException {
    if (fenced()) {
      throw new StorageException(where + " is fenced: " + fence + ". " + StorageException.COPIES);
    }
  }

  private Identity with(Founding ofGroup, Starts all, @Nullable String why) {
    return new Identity(cluster, group, node, incarnation, before, list, ofGroup, all, past, why);
  }

  /** Whether a segment of that incarnation may be here. */
  public boolean owns(Incarnation other) {
    return incarnation.equals(other) || before.contains(other);
  }

  /**
   * How a directory came to its group.
   *
   * @param joined whether it was made to be added, by a join or a renewal, and founded nothing
   * @param recoveries the last 64 that an operator made of it, oldest first
   */
  public record Past(boolean joined, List<Recovered> recoveries) {
    private static final int KEPT = 64;

    /** Keeps the newest recoveries. */
    public Past {
      recoveries =
          List.copyOf(recoveries.subList(Math.max(0, recoveries.size() - KEPT), recoveries.size()));
    }

    /** With one recovery more. */
    public Past and(Recovered next) {
      List<Recovered> all = new ArrayList<>(recoveries);
      all.add(next);
      return new Past(joined, all);
    }

    /** Whether what that founding had up to that index was taken over by a recovery. */
    public boolean inherits(FoundingId founding, long index) {
      return recoveries.stream()
          .anyMatch(one -> one.from().equals(founding) && index < one.entry().index());
    }
  }

  /**
   * One recovery (identity 19).
   *
   * @param from the founding that it has ended
   * @param entry the membership of this member alone: the entries before it are of {@code from}
   */
  public record Recovered(FoundingId from, EntryId entry) {}

  /**
   * The starts of a directory (identity 11).
   *
   * @param counter of the newest one, from 1
   * @param nonces of the last 4,096, oldest first
   */
  public record Starts(long counter, List<Long> nonces) {
    /** So many starts are known by their nonce. */
    public static final int KEPT = 4096;

    /** Refuses a number of nonces that so many starts cannot have left. */
    public Starts {
      nonces = List.copyOf(nonces);
      if (!Fields.isSane(counter) || nonces.size() != Math.min(counter, KEPT)) {
        throw new IllegalArgumentException(
            nonces.size() + " nonces do not belong to start " + counter);
      }
    }

    /** Of a directory that starts for the first time. */
    public static Starts first(long nonce) {
      return new Starts(1, List.of(nonce));
    }

    /** With one start more. */
    public Starts next(long nonce) {
      List<Long> kept =
          new ArrayList<>(nonces.subList(Math.max(0, nonces.size() + 1 - KEPT), nonces.size()));
      kept.add(nonce);
      return new Starts(counter + 1, kept);
    }

    /** The newest one. */
    public StartPair current() {
      return new StartPair(counter, nonces.get(nonces.size() - 1));
    }

    /** Whether this directory was started so: a copy of it that went on alone was not. */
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
