package io.bowline.raft.grpc;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The bytes that one connection holds in its {@link Room}, and whether it is read. Safe from any
 * thread.
 */
final class Holdings {
  private final Room room;
  private final Visit.Wire wire;
  private final AtomicLong received = new AtomicLong();
  private final AtomicLong unsent = new AtomicLong();
  private final AtomicLong moves = new AtomicLong();
  private volatile boolean paused;

  /**
   * Its part of {@link Room#lent}; what it hands on pays that back first. The connection's thread.
   */
  private long borrowed;

  Holdings(Room room, Visit.Wire wire) {
    this.room = room;
    this.wire = wire;
  }

  /** So many more, or fewer, have come and are not handed on. The connection's thread. */
  void received(long more) {
    room.received.addAndGet(more);
    received.addAndGet(more);
    long lent = more < 0 || room.isTurnOf(this) ? Math.max(more, -borrowed) : 0;
    if (lent != 0) {
      borrowed += lent;
      room.lent.addAndGet(lent);
    }
    if (more < 0) {
      room.passTurn(this);
    }
    if (more > 0 || paused) {
      look();
    }
  }

  private void look() {
    long its = received.get();
    boolean isOver = room.isOverReceived(its);
    if (!isOver) {
      room.passTurn(this);
    }
    boolean reads = !isOver || room.takeTurn(this, its);
    if (paused == reads) {
      paused = !reads;
      wire.reads(reads);
    }
  }

  boolean isPaused() {
    return paused;
  }

  /** Others may have made room, or passed it the turn. */
  void lookAgain() {
    wire.execute(this::look);
  }

  /** So many more, or fewer, of its answers wait for it. */
  void unsent(long more) {
    room.unsent.addAndGet(more);
    unsent.addAndGet(more);
  }

  boolean isOverUnsent() {
    return room.isOverUnsent(unsent.get());
  }

  /** For a sweep of its room. */
  Standstills.Seen seen() {
    Standstills.Place place;
    if (room.isOverReceived(received.get())) {
      place = paused ? Standstills.Place.WAITS : Standstills.Place.HAS_TURN;
    } else {
      place = isOverUnsent() ? Standstills.Place.UNREAD : Standstills.Place.FREE;
    }
    return new Standstills.Seen(place, moves.get());
  }

  /** Something of it was handed on. */
  void moved() {
    moves.lazySet(moves.get() + 1);
  }

  long receivedBytes() {
    return received.get();
  }
}
