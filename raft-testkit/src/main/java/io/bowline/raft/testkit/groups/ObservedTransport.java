package io.bowline.raft.testkit.groups;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.multigroup.HostMessage;
import io.bowline.raft.multigroup.HostMessageCodec;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Wraps a host's transport to report its Raft messages and host messages to the checks. */
record ObservedTransport(MultiGroupCluster world, int slot, Transport real) implements Transport {
  @Override
  public boolean send(GroupId group, Peer to, Message message) {
    world.spokeAt = world.simulation.now();
    world.group(group).rests =
        message instanceof Message.Rest || message instanceof Message.RestReply;
    return real.send(group, to, message);
  }

  @Override
  public boolean sendHostMessage(NodeId to, Payload word) {
    HostMessage decoded = Objects.requireNonNull(HostMessageCodec.decode(word));
    world.moves.said(slot, decoded);
    return !world.stalled.drops(decoded) && real.sendHostMessage(to, word);
  }

  @Override
  public boolean supportsHostMessages() {
    return true;
  }

  @Override
  public void start(LocalNode local, TransportHandler handler) throws IOException {
    world.moves.started(slot);
    real.start(local, handler);
  }

  @Override
  public void openGroup(GroupId group) {
    real.openGroup(group);
  }

  @Override
  public void closeGroup(GroupId group) {
    real.closeGroup(group);
  }

  @Override
  public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
    real.peers(group, addresses);
  }

  @Override
  public void reset(GroupId group, Peer peer, String reason) {
    real.reset(group, peer, reason);
  }

  @Override
  public String address() {
    return real.address();
  }

  @Override
  public void close() {
    real.close();
  }
}
