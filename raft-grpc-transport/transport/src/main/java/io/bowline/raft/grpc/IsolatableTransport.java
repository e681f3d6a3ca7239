package io.bowline.raft.grpc;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.ClientTransportProvider;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Silently drops the messages to the peers that a [LocalCluster] has cut off.
record IsolatableTransport(GrpcTransport real, Predicate<NodeId> isCutOff)
    implements Transport, ClientTransportProvider {
  @Override
  public boolean send(GroupId group, Peer to, Message message) {
    return isCutOff.test(to.id()) || real.send(group, to, message);
  }

  @Override
  public boolean sendHostMessage(NodeId to, Payload message) {
    return isCutOff.test(to) || real.sendHostMessage(to, message);
  }

  @Override
  public boolean isAnsweredBy(NodeId peer) {
    return !isCutOff.test(peer) && real.isAnsweredBy(peer);
  }

  @Override
  public boolean supportsHostMessages() {
    return real.supportsHostMessages();
  }

  @Override
  public void start(LocalNode local, TransportHandler handler) throws IOException {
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
  public void health(GroupId group, boolean serving) {
    real.health(group, serving);
  }

  @Override
  public void leaving() {
    real.leaving();
  }

  @Override
  public String address() {
    return real.address();
  }

  @Override
  public ClientTransport clientTransport() {
    return real.clientTransport();
  }

  @Override
  public void close() {
    real.close();
  }
}
