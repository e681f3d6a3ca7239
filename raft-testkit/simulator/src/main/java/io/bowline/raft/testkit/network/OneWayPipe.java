package io.bowline.raft.testkit.network;

import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// One direction of a simulated connection. In ordered (TCP-like) mode, messages stay queued during
/// a partition unless the connection breaks. In unordered mode, they travel independently and may
/// be lost or duplicated.
final class OneWayPipe {
  /// An encoded message in transit. Subclasses define how it is delivered.
  abstract static class Packet {
    private final Event.Kind kind;
    private final ProcessLifetime receiver;
    private final byte[] bytes;
    private long id;

    Packet(Event.Kind kind, ProcessLifetime receiver, byte[] bytes) {
      this.kind = kind;
      this.receiver = receiver;
      this.bytes = bytes;
    }

    byte[] bytes() {
      return bytes;
    }

    /// Delivers the message to its receiver.
    abstract void arrive();

    /// Returns the message type's name.
    abstract String type();

    /// Describes the message for the text trace and observers.
    abstract String describe();
  }

  private final SimulatedNetwork network;
  private final int from;
  private final int to;
  private final ArrayDeque<Packet> inOrder = new ArrayDeque<>();
  private long lastArrival;
  private long waitingBytes;

  OneWayPipe(SimulatedNetwork network, int from, int to) {
    this.network = network;
    this.from = from;
    this.to = to;
  }

  /// Returns whether the queue has capacity for a message. An empty queue accepts any size.
  boolean hasCapacity(int bytes) {
    boolean fits = waitingBytes == 0 || waitingBytes + bytes <= network.settings().queueBytes();
    network.counts().full += fits ? 0 : 1;
    return fits;
  }

  void send(Packet packet) {
    if (network.isTooLarge(from, to, packet.bytes.length)) {
      packet.id = reportSent(packet);
      lost(packet, "too large");
      return;
    }
    // Messages queue up behind a bandwidth limit, so they stay in order in either mode.
    if (network.settings().inOrder() || network.isBandwidthLimited(from, to)) {
      sendInOrder(packet);
      return;
    }
    packet.id = reportSent(packet);
    if (network.faultRandom().chance(network.rates().loss)) {
      lost(packet, "loss");
    } else {
      waitingBytes += packet.bytes.length;
      Simulation simulation = network.simulation();
      long arrival = simulation.now() + network.delay(from, to);
      simulation.at(arrival, new Arrival(packet, packet, true));
    }
  }

  /// Reports a send to the run's observer and returns the ID assigned to the message.
  private long reportSent(Packet packet) {
    Simulation simulation = network.simulation();
    long id = network.nextMessageId();
    if (simulation.isObserved()) {
      simulation
          .observer()
          .message(id, simulation.now(), from, to, packet.type(), packet.describe());
    }
    return id;
  }

  private void lost(Packet packet, String why) {
    network.counts().lost++;
    network.simulation().observer().lost(packet.id, network.simulation().now(), why);
  }

  void sendInOrder(Packet packet) {
    packet.id = reportSent(packet);
    waitingBytes += packet.bytes.length;
    inOrder.add(packet);
    scheduleOrderedArrival(packet);
  }

  private void scheduleOrderedArrival(Packet packet) {
    Simulation simulation = network.simulation();
    lastArrival = Math.max(lastArrival + 1, simulation.now() + network.delay(from, to));
    lastArrival += network.transmissionNanos(from, to, packet.bytes.length);
    simulation.at(lastArrival, new Arrival(packet, null, true));
  }

  /// Schedules a duplicate, usually within 200 ms but sometimes up to 30 s later.
  void duplicate(Packet packet) {
    network.counts().duplicated++;
    Prng random = network.faultRandom();
    arriveAgain(packet, (long) (random.nextDouble() * (random.nextInt(10) == 0 ? 30e9 : 0.2e9)));
  }

  /// Schedules a second delivery of the message up to 60 s later, by which time the sender may have
  /// restarted.
  void sendStale(Packet packet) {
    network.counts().stale++;
    arriveAgain(packet, (long) (network.faultRandom().nextDouble() * 60e9));
  }

  private void arriveAgain(Packet packet, long late) {
    Simulation simulation = network.simulation();
    long arrival = simulation.now() + late;
    simulation.at(arrival, new Arrival(packet, packet, false));
  }

  /// Reschedules all queued messages, in order, after the path has recovered.
  void resume() {
    lastArrival = network.simulation().now();
    inOrder.forEach(this::scheduleOrderedArrival);
  }

  /// Discards the queued messages because the connection broke.
  void drop() {
    for (Packet packet : inOrder) {
      network.simulation().observer().lost(packet.id, network.simulation().now(), "broken");
    }
    inOrder.clear();
  }

  /// A scheduled event that delivers one message: the oldest queued message in ordered mode, or a
  /// specific message in unordered mode.
  final class Arrival extends Event {
    private final @Nullable Packet unordered;
    private final boolean first;

    Arrival(Packet sample, @Nullable Packet unordered, boolean first) {
      super(sample.kind, sample.receiver);
      this.unordered = unordered;
      this.first = first;
    }

    int from() {
      return from;
    }

    int to() {
      return to;
    }

    @Override
    public boolean isCancelled() {
      return super.isCancelled() || (unordered != null && !first && network.dropsCopies);
    }

    private @Nullable Packet packet() {
      return unordered == null ? inOrder.peek() : unordered;
    }

    @Override
    public void happen() {
      Packet packet = packet();
      boolean blocked = network.isBlocked(from, to);
      if (packet == null) {
        // Nothing is left to deliver: an earlier event delivered the message, or the connection
        // broke.
        return;
      }
      if (network.parkIfHeld(this)) {
        return;
      }
      if (blocked && unordered == null) {
        return; // As with TCP, the message stays queued until the partition ends.
      }
      if (unordered == null) {
        inOrder.remove();
      }
      if (first) {
        waitingBytes -= packet.bytes.length;
      }
      if (blocked) {
        lost(packet, "cut");
      } else if (network.isHalfOpen(from, to)) {
        network.counts().silenced++;
        lost(packet, "half-open");
      } else {
        network.counts().delivered++;
        network.simulation().observer().delivered(packet.id, network.simulation().now());
        packet.arrive();
      }
    }

    @Override
    public long fingerprint() {
      Packet packet = packet();
      return packet == null ? 0 : network.simulation().checksum(packet.bytes);
    }

    @Override
    public String describe() {
      Packet packet = packet();
      return (from + 1)
          + " to "
          + (to + 1)
          + ": "
          + (packet == null ? "nothing" : packet.describe());
    }
  }
}
