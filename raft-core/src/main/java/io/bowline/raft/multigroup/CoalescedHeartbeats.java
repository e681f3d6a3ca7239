package io.bowline.raft.multigroup;

import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.core.Effect;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.QuiescentGroups;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.transport.Transport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Replaces the heartbeats of all quiesced groups with one liveness probe per peer host (protocol
 * 37).
 *
 * <p>Each quiesced leader-follower pair has a fingerprint computed from the group, both
 * incarnations, the term and the round. A probe carries the sum of the fingerprints that the two
 * hosts share. If the sums differ, the reply lists the peer's fingerprints, and groups missing from
 * the list wake up. A live host is therefore never mistaken for a live leader of a particular
 * group. Groups also wake if probes go unanswered.
 *
 * <p>Thread-safe.
 */
public final class CoalescedHeartbeats implements QuiescentGroups {
  private static final int MOST_MARKS = Transport.MAX_WORD_BYTES / Long.BYTES - 4;

  private final NodeEnvironment environment;
  private final HostMessageSender line;
  private final long life;

  /** The hosts that share at least one quiesced group with this host. */
  private final Map<NodeId, Pair> pairs = new TreeMap<>();

  /** Creates the instance for a host that has just started. */
  public CoalescedHeartbeats(NodeEnvironment environment, HostMessageSender line) {
    this.environment = environment;
    this.line = line;
    this.life = environment.random("roll calls").nextLong();
  }

  /** The quiesced groups shared with one other host. */
  private static final class Pair {
    final NodeId other;
    final Map<Long, Seat> seats = new LinkedHashMap<>();
    long number;

    /** The send time of the latest probe that the host has answered. */
    long heardNanos;

    long intervalNanos = Long.MAX_VALUE;
    long patienceNanos = Long.MAX_VALUE;
    Runnable cancel = () -> {};

    Pair(NodeId other, long nowNanos) {
      this.other = other;
      this.heardNanos = nowNanos;
    }
  }

  /** One quiesced group's registration for one remote member. */
  private static final class Seat {
    final Pair pair;
    final long mark;
    final Runnable stir;

    /**
     * Initially the registration time. Frozen at the last contact once the registration expires.
     */
    long heardNanos;

    boolean isMissed;

    Seat(Pair pair, long mark, Runnable stir, long nowNanos) {
      this.pair = pair;
      this.mark = mark;
      this.stir = stir;
      this.heardNanos = nowNanos;
    }

    long heard() {
      return isMissed ? heardNanos : Math.max(heardNanos, pair.heardNanos);
    }
  }

  @Override
  public synchronized Stay enter(
      GroupId group, Effect.Rests rest, CoreConfig config, Runnable stir) {
    long now = environment.nanoTime();
    Map<Peer, Seat> seats = new LinkedHashMap<>();
    for (Peer member : rest.with()) {
      Pair pair = pairs.computeIfAbsent(member.id(), id -> new Pair(id, now));
      Incarnation follower =
          member.equals(rest.leader()) ? config.incarnation() : member.incarnation();
      Seat seat = new Seat(pair, mark(group, rest, follower), stir, now);
      pair.intervalNanos =
          Math.min(
              pair.intervalNanos,
              Math.min(config.heartbeatNanos(), config.electionTimeoutNanos() / 10));
      pair.patienceNanos = Math.min(pair.patienceNanos, config.electionTimeoutNanos() * 9 / 10);
      if (pair.seats.isEmpty()) {
        callLater(pair);
      }
      pair.seats.put(seat.mark, seat);
      pair.number += seat.mark;
      seats.put(member, seat);
    }
    return new Seats(seats);
  }

  private static long mark(GroupId group, Effect.Rests rest, Incarnation follower) {
    Incarnation leader = rest.leader().incarnation();
    long mark = group.value().hashCode();
    for (long part :
        new long[] {
          leader.high(), leader.low(), follower.high(), follower.low(), rest.term(), rest.round()
        }) {
      mark = (mark ^ part) * 0x9e3779b97f4a7c15L;
      mark ^= mark >>> 29;
    }
    return mark;
  }

  private final class Seats implements Stay {
    private final Map<Peer, Seat> seats;

    Seats(Map<Peer, Seat> seats) {
      this.seats = seats;
    }

    @Override
    public long heardNanos(Peer member) {
      synchronized (CoalescedHeartbeats.this) {
        return Objects.requireNonNull(seats.get(member)).heard();
      }
    }

    @Override
    public void leave() {
      seats.values().forEach(CoalescedHeartbeats.this::leave);
    }
  }

  private synchronized void leave(Seat seat) {
    Pair pair = seat.pair;
    pair.seats.remove(seat.mark);
    pair.number -= seat.mark;
    if (pair.seats.isEmpty()) {
      pair.cancel.run();
      pairs.remove(pair.other);
    }
  }

  private void callLater(Pair pair) {
    pair.cancel =
        environment.schedule(environment.nanoTime() + pair.intervalNanos, () -> call(pair));
  }

  private void call(Pair pair) {
    long now = environment.nanoTime();
    HostMessage.Roll roll;
    List<Runnable> stirs = List.of();
    synchronized (this) {
      if (pair.seats.isEmpty()) {
        return;
      }
      if (now - pair.heardNanos >= pair.patienceNanos) {
        stirs = miss(pair, seat -> now - seat.heard() >= pair.patienceNanos);
      }
      roll = new HostMessage.Roll(life, now, pair.number);
      callLater(pair);
    }
    stirs.forEach(Runnable::run);
    line.tell(pair.other, roll);
  }

  private static List<Runnable> miss(Pair pair, Predicate<Seat> isMissed) {
    List<Runnable> stirs = new ArrayList<>();
    for (Seat seat : pair.seats.values()) {
      if (!seat.isMissed && isMissed.test(seat)) {
        seat.heardNanos = seat.heard();
        seat.isMissed = true;
        stirs.add(seat.stir);
      }
    }
    return stirs;
  }

  /** Replies to another host's probe. */
  public void asked(NodeId from, HostMessage.Roll roll) {
    boolean isSame;
    List<Long> marks;
    synchronized (this) {
      Pair pair = pairs.get(from);
      isSame = pair != null && pair.number == roll.number();
      marks =
          isSame || pair == null
              ? List.of()
              : pair.seats.keySet().stream().limit(MOST_MARKS).toList();
    }
    line.tell(from, new HostMessage.RollAnswer(roll.life(), roll.sentNanos(), isSame, marks));
  }

  /**
   * Handles a probe reply and wakes the groups that the peer no longer lists. Skips groups that
   * quiesced so recently that the peer may not know yet.
   */
  public void answered(NodeId from, HostMessage.RollAnswer answer) {
    Set<Long> theirs = new LinkedHashSet<>(answer.marks());
    long sent = answer.sentNanos();
    List<Runnable> stirs = List.of();
    synchronized (this) {
      Pair pair = pairs.get(from);
      if (pair == null
          || answer.life() != life
          || sent - pair.heardNanos <= 0
          || environment.nanoTime() - sent < 0) {
        return;
      }
      if (!answer.isSame()) {
        stirs =
            miss(
                pair,
                seat -> !theirs.contains(seat.mark) && sent - seat.heardNanos > pair.intervalNanos);
      }
      pair.heardNanos = sent;
    }
    stirs.forEach(Runnable::run);
  }
}
