package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.testkit.simulation.Event;
import io.bowline.raft.testkit.simulation.Life;

/** A dialer asks about a group again: what was amiss may be cured. */
final class HandshakeRetry extends Event {
  private final SimulatedConnection connection;
  private final GroupId group;

  HandshakeRetry(Life dialer, SimulatedConnection connection, GroupId group) {
    super(Event.Kind.CONNECTION, dialer);
    this.connection = connection;
    this.group = group;
  }

  @Override
  public void happen() {
    connection.open(group);
  }

  @Override
  public String describe() {
    return "asks again about " + group;
  }
}
