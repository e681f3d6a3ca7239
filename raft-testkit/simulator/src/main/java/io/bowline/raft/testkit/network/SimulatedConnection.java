package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.transport.HandshakeMessage;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// An established connection between two nodes. Requests flow from the dialer to the acceptor, and
/// replies flow back. Each group completes a handshake on it before sending any message
/// (identity.md rule 5, 12).
final class SimulatedConnection {
  private final SimulatedNetwork network;
  private final SimulatedTransport dialer;
  private final SimulatedTransport acceptor;
  private final boolean forEntries;
  private final OneWayPipe out;
  private final OneWayPipe back;
  private final Map<GroupId, SimulatedLink> dialerLinks = new LinkedHashMap<>();
  private final Map<GroupId, SimulatedLink> acceptorLinks = new LinkedHashMap<>();

  /// Handshake requests that are waiting because the node that accepted this connection has not
  /// opened their group yet.
  private final Map<GroupId, HandshakeMessage> pendingHellos = new LinkedHashMap<>();

  private final Set<GroupId> awaitingRetry = new TreeSet<>();
  private boolean broken;
  private boolean dialerGaveUp;

  SimulatedConnection(
      SimulatedNetwork network,
      SimulatedTransport dialer,
      SimulatedTransport acceptor,
      boolean forEntries) {
    this.network = network;
    this.dialer = dialer;
    this.acceptor = acceptor;
    this.forEntries = forEntries;
    this.out = new OneWayPipe(network, dialer.slot(), acceptor.slot());
    this.back = new OneWayPipe(network, acceptor.slot(), dialer.slot());
  }

  SimulatedTransport dialer() {
    return dialer;
  }

  SimulatedTransport acceptor() {
    return acceptor;
  }

  boolean isForEntries() {
    return forEntries;
  }

  boolean isBroken() {
    return broken;
  }

  /// Returns whether the node that opened this connection saw the peer reset it, as opposed to a
  /// local close or a timeout.
  boolean wasReset() {
    return broken && !dialerGaveUp && !network.isBlocked(acceptor.slot(), dialer.slot());
  }

  /// Closes the connection from the given end, in a separate event at the current time.
  void closeBy(SimulatedTransport end) {
    dialerGaveUp |= end == dialer;
    breakAfter(0);
  }

  boolean isBetween(int one, int other) {
    return (dialer.slot() == one && acceptor.slot() == other)
        || (dialer.slot() == other && acceptor.slot() == one);
  }

  boolean belongsTo(ProcessLifetime life) {
    return dialer.life() == life || acceptor.life() == life;
  }

  private SimulatedLink link(boolean dialled, GroupId group) {
    Map<GroupId, SimulatedLink> links = dialled ? dialerLinks : acceptorLinks;
    return links.computeIfAbsent(group, g -> new SimulatedLink(this, g, dialled));
  }

  /// Starts a group's handshake from the node that opened this connection.
  void open(GroupId group) {
    if (broken || dialer.isClosed() || !dialer.serves(group)) {
      return;
    }
    SimulatedLink link = link(true, group);
    link.opened();
    dialer.opened(link);
  }

  /// Called when the node that accepted this connection opens a group. Delivers any handshake
  /// request that was waiting for that group.
  void onGroupOpened(GroupId group) {
    HandshakeMessage early = pendingHellos.remove(group);
    if (early != null && !broken) {
      receiveHandshake(false, early);
    }
  }

  void sendHandshake(SimulatedLink from, HandshakeMessage content) {
    boolean outwards = from.isDialled();
    if (!broken && !from.remoteTransport().life().isDead()) {
      (outwards ? out : back)
          .sendInOrder(new HandshakePacket(!outwards, network.handshakes.encode(content)));
    }
  }

  void sendHostMessage(Payload content) {
    out.sendInOrder(
        new HostMessageEnvelope(this, network.observers(), network.simulation().marks(), content));
  }

  /// A handshake message in transit.
  private final class HandshakePacket extends OneWayPipe.Packet {
    private final boolean toDialer;

    HandshakePacket(boolean toDialer, byte[] bytes) {
      super(Event.Kind.CONNECTION, receiver(!toDialer).life(), bytes);
      this.toDialer = toDialer;
    }

    @Override
    void arrive() {
      if (!broken) {
        receiveHandshake(toDialer, network.handshakes.decode(bytes()));
      }
    }

    @Override
    String type() {
      return network.handshakes.decode(bytes()).getClass().getSimpleName();
    }

    @Override
    String describe() {
      return network.handshakes.decode(bytes()).toString();
    }
  }

  private void receiveHandshake(boolean byDialer, HandshakeMessage content) {
    SimulatedTransport receiver = byDialer ? dialer : acceptor;
    if (!receiver.serves(content.group())) {
      if (!byDialer && content instanceof HandshakeMessage.Hello) {
        pendingHellos.put(content.group(), content);
      }
      return;
    }
    SimulatedLink link = link(byDialer, content.group());
    link.opened();
    receiver.deliverHandshake(link, content);
  }

  /// Refuses a handshake and sends the reason to the other end. The dialer retries later.
  void refuse(SimulatedLink from, String reason) {
    network.counts().refusals++;
    sendRefusal(from, reason);
  }

  private void sendRefusal(SimulatedLink from, String reason) {
    boolean outwards = from.isDialled();
    if (broken || from.remoteTransport().life().isDead()) {
      return;
    }
    byte[] bytes = reason.getBytes(StandardCharsets.UTF_8);
    (outwards ? out : back).sendInOrder(new RefusalPacket(!outwards, from.group(), bytes));
    if (outwards) {
      openLater(from.group());
    }
  }

  private void openLater(GroupId group) {
    // Both ends may refuse one attempt. Two retries for it would double the attempts in each round.
    if (awaitingRetry.add(group)) {
      dialer.openLater(this, group);
    }
  }

  /// Repeats a refused handshake.
  void retry(GroupId group) {
    awaitingRetry.remove(group);
    open(group);
  }

  /// A handshake refusal in transit.
  private final class RefusalPacket extends OneWayPipe.Packet {
    private final boolean toDialer;
    private final GroupId group;

    RefusalPacket(boolean toDialer, GroupId group, byte[] bytes) {
      super(Event.Kind.CONNECTION, receiver(!toDialer).life(), bytes);
      this.toDialer = toDialer;
      this.group = group;
    }

    @Override
    void arrive() {
      SimulatedTransport receiver = toDialer ? dialer : acceptor;
      if (broken || !receiver.serves(group)) {
        // Discard the pending handshake request, because its sender may never reopen the group.
        pendingHellos.remove(group);
        return;
      }
      SimulatedLink link = link(toDialer, group);
      link.revokeAdmission();
      receiver.refused(link, new String(bytes(), StandardCharsets.UTF_8));
      if (toDialer) {
        openLater(group);
      }
    }

    @Override
    String type() {
      return "Refused";
    }

    @Override
    String describe() {
      return group + " refused: " + new String(bytes(), StandardCharsets.UTF_8);
    }
  }

  /// Stops carrying a group's messages at one end of this connection and notifies the other end.
  /// The node that opened the connection retries the handshake later.
  void forget(SimulatedTransport endpoint, GroupId group) {
    SimulatedLink link = (endpoint == dialer ? dialerLinks : acceptorLinks).remove(group);
    if (link != null) {
      link.closed();
      sendRefusal(link, endpoint.local().node() + " no longer serves " + group);
    }
  }

  /// Sends a request or reply for a group that has completed its handshake, applying per-message
  /// faults. Returns whether the message was accepted.
  boolean send(SimulatedLink from, Message message) {
    Incarnation own = from.localIncarnation();
    if (broken || own == null) {
      return false;
    }
    boolean outwards = from.isDialled();
    GroupId group = from.group();
    byte[] bytes = network.envelopes.encode(new SimulatedNetwork.Envelope(group, message));
    OneWayPipe pipe = outwards ? out : back;
    if (!pipe.hasCapacity(bytes.length)
        || network.failsToSend(receiver(!outwards), receiver(outwards))) {
      return false;
    }
    SimulatedTransport origin = outwards ? dialer : acceptor;
    network.simulation().counts().sent(origin.slot(), !outwards, bytes.length);
    network.sendListener().sent(group, receiver(outwards).slot(), message);
    Peer sender = new Peer(origin.local().node(), own);
    Prng faultRandom = network.faultRandom();
    NetworkFaultRates rates = network.rates();
    boolean corrupt = faultRandom.chance(rates.corruption);
    if (corrupt) {
      BitFlipInjector.flipBits(bytes, BitFlipInjector.entryBytes(message), faultRandom);
    }
    String type = message.getClass().getSimpleName();
    boolean hasEntries = BitFlipInjector.entryBytes(message) > 0;
    MessagePacket packet =
        new MessagePacket(this, outwards, sender, type, hasEntries, bytes, corrupt);
    pipe.send(packet);
    if (!corrupt && !network.settings().inOrder()) {
      if (faultRandom.chance(rates.duplicates)) {
        pipe.duplicate(packet);
      }
      if (faultRandom.chance(rates.stale)) {
        pipe.sendStale(packet);
      }
    }
    if (faultRandom.chance(rates.resets)) {
      breakAfter(network.delay(dialer.slot(), acceptor.slot()));
    }
    return true;
  }

  /// A Raft message in transit, with the replica that sent it.
  private static final class MessagePacket extends OneWayPipe.Packet {
    private final SimulatedConnection connection;
    private final boolean outwards;
    private final Peer sender;
    private final String type;
    private final boolean hasEntries;
    private final boolean corrupt;

    MessagePacket(
        SimulatedConnection connection,
        boolean outwards,
        Peer sender,
        String type,
        boolean hasEntries,
        byte[] bytes,
        boolean corrupt) {
      super(Event.Kind.DELIVERY, connection.receiver(outwards).life(), bytes);
      this.connection = connection;
      this.outwards = outwards;
      this.sender = sender;
      this.type = type;
      this.hasEntries = hasEntries;
      this.corrupt = corrupt;
    }

    @Override
    void arrive() {
      if (corrupt) {
        connection.arrivedCorrupt(hasEntries, bytes());
        return;
      }
      SimulatedNetwork.Envelope envelope = connection.network.envelopes.decode(bytes());
      GroupId group = envelope.group();
      SimulatedTransport receiver = connection.receiver(outwards);
      if (receiver.serves(group) && connection.link(!outwards, group).hasAdmitted(sender)) {
        ProcessLifetime from = connection.receiver(!outwards).life();
        receiver.received(connection, from, group, sender, envelope.message());
      }
    }

    @Override
    String type() {
      return type;
    }

    @Override
    String describe() {
      if (corrupt) {
        return type + ", corrupt";
      }
      SimulatedNetwork.Envelope envelope = connection.network.envelopes.decode(bytes());
      return envelope.group() + " " + envelope.message();
    }
  }

  /// Drops a corrupt message and breaks the connection.
  ///
  /// @param hasEntries whether the corruption is in log entries, in which case decoding must fail;
  ///   the transport is assumed to detect other corruption
  void arrivedCorrupt(boolean hasEntries, byte[] bytes) {
    network.counts().corrupted++;
    if (hasEntries) {
      try {
        Object read = network.envelopes.decode(bytes);
        throw network
            .simulation()
            .failure("CORRUPT_FRAME", "corrupt entries were decoded without an error: " + read);
      } catch (IllegalArgumentException _) {
        network.simulation().trace().line(network.simulation().now(), -1, "corrupt frame dropped");
      }
    }
    breakNow();
  }

  private SimulatedTransport receiver(boolean outwards) {
    return outwards ? acceptor : dialer;
  }

  /// Called when a network path is blocked or reopened.
  void pathChanged(int from, int to) {
    OneWayPipe pipe = out;
    if (from == acceptor.slot() && to == dialer.slot()) {
      pipe = back;
    } else if (from != dialer.slot() || to != acceptor.slot()) {
      return;
    }
    if (network.isBlocked(from, to)) {
      breakIfBlockedAfter(
          network.randomDelayUpToSeconds(network.random().nextBoolean() ? 0.5 : 8), from, to);
    } else {
      pipe.resume();
    }
  }

  private void breakIfBlockedAfter(long nanos, int from, int to) {
    Simulation simulation = network.simulation();
    simulation.world(
        simulation.now() + nanos,
        from,
        "keep-alive",
        () -> {
          if (network.isBlocked(from, to)) {
            dialerGaveUp = true;
            breakNow();
          }
        });
  }

  void breakAfter(long nanos) {
    Simulation simulation = network.simulation();
    simulation.world(simulation.now() + nanos, dialer.slot(), "reset", this::breakNow);
  }

  void breakNow() {
    if (!broken) {
      broken = true;
      out.drop();
      back.drop();
      network.unregister(this);
      for (SimulatedLink link : List.copyOf(dialerLinks.values())) {
        link.closed();
      }
      for (SimulatedLink link : List.copyOf(acceptorLinks.values())) {
        link.closed();
      }
      dialer.lost(this);
      acceptor.lost(this);
    }
  }
}
