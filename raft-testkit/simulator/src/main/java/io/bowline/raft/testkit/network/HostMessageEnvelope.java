package io.bowline.raft.testkit.network;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.model.Payload;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Marks;

/// A host-to-host message in transit, as opposed to the Raft message of one group.
final class HostMessageEnvelope extends OneWayPipe.Packet {
  private final SimulatedConnection connection;
  private final MessageObservers observers;
  private final Marks marks;

  HostMessageEnvelope(
      SimulatedConnection connection, MessageObservers observers, Marks marks, Payload payload) {
    super(Event.Kind.DELIVERY, connection.acceptor().life(), bytesOf(payload));
    this.observers = observers;
    this.marks = marks;
    this.connection = connection;
  }

  private static byte[] bytesOf(Payload payload) {
    byte[] bytes = new byte[payload.length()];
    payload.view().get(bytes);
    return bytes;
  }

  @Override
  void arrive() {
    if (!connection.isBroken()) {
      HostMessage message = HostMessageCodec.decode(Payload.of(bytes()));
      marks.hitIf(
          message instanceof HostMessage.Hashes hashes && !hashes.report().windows().isEmpty(),
          NetworkCoverage.REPLY_HASHES_DELIVERED);
      if (message instanceof HostMessage.ProbeReply) {
        observers.probeAnswered(
            connection.dialer().life().slot(), connection.acceptor().life().slot());
      }
      connection
          .acceptor()
          .deliverHostMessage(connection.dialer().local().node(), Payload.of(bytes()));
    }
  }

  @Override
  String type() {
    return "HostMessage";
  }

  @Override
  String describe() {
    return String.valueOf(HostMessageCodec.decode(Payload.of(bytes())));
  }
}
