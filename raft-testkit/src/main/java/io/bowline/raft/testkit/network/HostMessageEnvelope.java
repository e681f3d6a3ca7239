package io.bowline.raft.testkit.network;

import io.bowline.raft.model.Payload;
import io.bowline.raft.multigroup.HostMessageCodec;
import io.bowline.raft.testkit.simulation.Event;

/** A host message in transit. */
final class HostMessageEnvelope extends OneWayPipe.Parcel {
  private final SimulatedConnection connection;

  HostMessageEnvelope(SimulatedConnection connection, Payload word) {
    super(Event.Kind.DELIVERY, connection.acceptor().life(), bytesOf(word));
    this.connection = connection;
  }

  private static byte[] bytesOf(Payload word) {
    byte[] bytes = new byte[word.length()];
    word.view().get(bytes);
    return bytes;
  }

  @Override
  void arrive() {
    if (!connection.isBroken()) {
      connection.acceptor().told(connection.dialer().local().node(), Payload.of(bytes()));
    }
  }

  @Override
  String type() {
    return "HostWord";
  }

  @Override
  String describe() {
    return String.valueOf(HostMessageCodec.decode(Payload.of(bytes())));
  }
}
