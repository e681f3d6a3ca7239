package io.bowline.raft.testkit.network;

import io.bowline.raft.testkit.simulation.Event;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a connection. Ordered messages wait out a partition unless the connection
 * breaks. Unordered messages travel independently and may be lost or duplicated.
 */
final class OneWayPipe {
  /** An encoded message in transit. Subclasses define how it is delivered. */
  abstract static class Parcel {
    private final Event.Kind kind;
    private final Life receiver;
    private final byte[] bytes;
    private long id;

    Parcel(Event.Kind kind, Life receiver, byte[] bytes) {
      this.kind = kind;
      this.receiver = receiver;
      this.bytes = bytes;
    }

    byte[] bytes() {
      return bytes;
    }

    /** Delivers the message to its receiver. */
    abstract void arrive();

    /** Returns the message type's name. */
    abstract String type();

    /** Describes the message for the text trace and observers. */
    abstract String describe();
  }

  /** A delivery that takes longer than this counts as late. */
  private static final long LATE_NANOS = 500_000_000L;

  private final SimulatedNetwork network;
  private final int from;
  private final int to;
  private final ArrayDeque<Parcel> inOrder = new ArrayDeque<>();
  private long lastArrival;
  private long waitingBytes;

  OneWayPipe(SimulatedNetwork network, int from, int to) {
    this.network = network;
    this.from = from;
    this.to = to;
  }

  /** Returns whether the queue has capacity for a message. An empty queue accepts any size. */
  boolean takes(int bytes) {
    boolean room = waitingBytes == 0 || waitingBytes + bytes <= network.settings().queueBytes();
    network.counts().full += room ? 0 : 1;
    return room;
  }

  void send(Parcel parcel) {
    if (network.settings().inOrder()) {
      sendInOrder(parcel);
      return;
    }
    parcel.id = tell(parcel);
    if (network.mishaps().chance(network.rates().loss)) {
      lost(parcel, "loss");
    } else {
      waitingBytes += parcel.bytes.length;
      Simulation simulation = network.simulation();
      long arrival = simulation.now() + network.delay(from, to);
      simulation.at(arrival, new Arrival(parcel, parcel, true));
    }
  }

  /** Reports a send to the run's observer and returns the ID assigned to the message. */
  private long tell(Parcel parcel) {
    Simulation simulation = network.simulation();
    long id = network.nextMessage();
    if (simulation.isObserved()) {
      simulation
          .observer()
          .message(id, simulation.now(), from, to, parcel.type(), parcel.describe());
    }
    return id;
  }

  private void lost(Parcel parcel, String why) {
    network.counts().lost++;
    network.simulation().observer().lost(parcel.id, network.simulation().now(), why);
  }

  void sendInOrder(Parcel parcel) {
    parcel.id = tell(parcel);
    waitingBytes += parcel.bytes.length;
    inOrder.add(parcel);
    expectNext(parcel);
  }

  private void expectNext(Parcel parcel) {
    Simulation simulation = network.simulation();
    lastArrival = Math.max(lastArrival + 1, simulation.now() + network.delay(from, to));
    simulation.at(lastArrival, new Arrival(parcel, null, true));
  }

  /** Schedules a duplicate, usually within 200 ms but sometimes up to 30 s later. */
  void sendAgain(Parcel parcel) {
    network.counts().duplicated++;
    Prng random = network.mishaps();
    arriveAgain(parcel, (long) (random.nextDouble() * (random.nextInt(10) == 0 ? 30e9 : 0.2e9)));
  }

  /** Schedules a replay up to 60 s later, by which time the sender may have restarted. */
  void sendStale(Parcel parcel) {
    network.counts().stale++;
    arriveAgain(parcel, (long) (network.mishaps().nextDouble() * 60e9));
  }

  private void arriveAgain(Parcel parcel, long late) {
    Simulation simulation = network.simulation();
    long arrival = simulation.now() + late;
    simulation.at(arrival, new Arrival(parcel, parcel, false));
  }

  /** Reschedules all queued messages, in order, after the path has recovered. */
  void resume() {
    lastArrival = network.simulation().now();
    inOrder.forEach(this::expectNext);
  }

  /** Discards the queued messages because the connection broke. */
  void drop() {
    for (Parcel parcel : inOrder) {
      network.simulation().observer().lost(parcel.id, network.simulation().now(), "broken");
    }
    inOrder.clear();
  }

  /** The delivery of a specific unordered message, or of the head of the ordered queue. */
  final class Arrival extends Event {
    private final @Nullable Parcel own;
    private final boolean first;
    private final long sentAt = network.simulation().now();

    Arrival(Parcel sample, @Nullable Parcel own, boolean first) {
      super(sample.kind, sample.receiver);
      this.own = own;
      this.first = first;
    }

    int from() {
      return from;
    }

    int to() {
      return to;
    }

    private @Nullable Parcel parcel() {
      return own == null ? inOrder.peek() : own;
    }

    @Override
    public void happen() {
      Parcel parcel = parcel();
      boolean blocked = network.isBlocked(from, to);
      if (parcel == null) {
        return; // Already delivered, or the connection broke.
      }
      if (network.parks(this)) {
        return;
      }
      if (blocked && own == null) {
        return; // Stays queued until the partition ends.
      }
      if (own == null) {
        inOrder.remove();
      }
      if (first) {
        waitingBytes -= parcel.bytes.length;
      }
      if (blocked) {
        lost(parcel, "cut");
      } else if (network.isSilent(from, to)) {
        network.counts().silenced++;
        lost(parcel, "half-open");
      } else {
        network.counts().delivered++;
        network.counts().late += network.simulation().now() - sentAt > LATE_NANOS ? 1 : 0;
        network.simulation().observer().delivered(parcel.id, network.simulation().now());
        parcel.arrive();
      }
    }

    @Override
    public long fingerprint() {
      Parcel parcel = parcel();
      return parcel == null ? 0 : network.simulation().checksum(parcel.bytes);
    }

    @Override
    public String describe() {
      Parcel parcel = parcel();
      return (from + 1)
          + " to "
          + (to + 1)
          + ": "
          + (parcel == null ? "nothing" : parcel.describe());
    }
  }
}
