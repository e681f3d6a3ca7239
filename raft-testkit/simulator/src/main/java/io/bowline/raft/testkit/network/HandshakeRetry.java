package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.ProcessLifetime;

/// Retries a group's refused handshake, because the cause may have been temporary.
final class HandshakeRetry extends Event {
  private final SimulatedConnection connection;
  private final GroupId group;

  HandshakeRetry(ProcessLifetime dialer, SimulatedConnection connection, GroupId group) {
    super(Event.Kind.CONNECTION, dialer);
    this.connection = connection;
    this.group = group;
  }

  @Override
  public void happen() {
    connection.retry(group);
  }

  @Override
  public String describe() {
    return "retries handshake for " + group;
  }
}
