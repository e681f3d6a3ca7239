package io.bowline.raft.testkit.engine;

import org.jspecify.annotations.Nullable;

/// An action scheduled for one instant of simulated time.
public abstract class Event {
  /// The kinds of event. Their numeric codes must not change, because they enter the hash that is
  /// used to verify that two runs are identical.
  public enum Kind {
    TURN(1),
    TIMER(2),
    DISK(3),
    DELIVERY(4),
    CONNECTION(5),
    CLIENT(6),
    WORLD(7),
    /// A step of the fault injector. It runs before the other events of its instant, draws no
    /// random number and stays out of the hash, so that recorded faults repeat a run without the
    /// steps that generated them.
    INJECTION(8);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    int code() {
      return code;
    }
  }

  private final Kind kind;
  private final int slot;
  private final @Nullable ProcessLifetime life;
  private boolean cancelled;
  private long time;
  private long tieBreaker;
  private long sequence;

  /// Creates a hardware or simulator event, which runs even if the machine's process is dead or
  /// paused.
  public Event(Kind kind, int slot) {
    this.kind = kind;
    this.slot = slot;
    this.life = null;
  }

  /// Creates an event of a process. It is dropped if the process dies and deferred while it is
  /// paused.
  public Event(Kind kind, ProcessLifetime life) {
    this.kind = kind;
    this.slot = life.slot();
    this.life = life;
  }

  public abstract void happen();

  /// Returns a digest of this event's content. Together with the event's time, machine and kind, it
  /// enters the hash that is used to verify that two runs are identical.
  public long fingerprint() {
    return 0;
  }

  /// Describes the event for the human-readable debugging trace. The text does not affect the hash
  /// by which runs are compared.
  public String describe() {
    return "";
  }

  Kind kind() {
    return kind;
  }

  int slot() {
    return slot;
  }

  @Nullable ProcessLifetime life() {
    return life;
  }

  public void cancel() {
    cancelled = true;
  }

  public boolean isCancelled() {
    return cancelled || (life != null && life.isDead());
  }

  long time() {
    return time;
  }

  void setOrder(long atTime, long drawnTie, long number) {
    time = atTime;
    tieBreaker = drawnTie;
    sequence = number;
  }

  int compareOrder(Event other) {
    if (time != other.time) {
      return Long.compare(time, other.time);
    }
    return tieBreaker != other.tieBreaker
        ? Long.compare(tieBreaker, other.tieBreaker)
        : Long.compare(sequence, other.sequence);
  }
}
