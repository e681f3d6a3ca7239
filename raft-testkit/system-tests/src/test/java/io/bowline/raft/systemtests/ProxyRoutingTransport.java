package io.bowline.raft.systemtests;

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
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A transport wrapper that connects to peers through proxies and can monitor inbound messages.
final class ProxyRoutingTransport implements Transport {
  private final Transport transport;
  private final Map<NodeId, String> routes;

  /// A monitor does not forward host messages, so it turns them off.
  private final @Nullable InboundTrafficMonitor monitor;

  ProxyRoutingTransport(
      Transport transport, Map<NodeId, String> routes, @Nullable InboundTrafficMonitor monitor) {
    this.transport = transport;
    this.routes = routes;
    this.monitor = monitor;
  }

  @Override
  public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
    Map<NodeId, List<String>> routed = new TreeMap<>(addresses);
    routed.replaceAll((peer, known) -> {
      String proxyAddress = routes.get(peer);
      return proxyAddress == null ? known : List.of(proxyAddress);
    });
    transport.peers(group, routed);
  }

  @Override
  public void start(LocalNode local, TransportHandler handler) throws IOException {
    transport.start(local, monitor == null ? handler : monitor.wrap(handler));
  }

  @Override
  public void openGroup(GroupId group) {
    transport.openGroup(group);
  }

  @Override
  public void closeGroup(GroupId group) {
    transport.closeGroup(group);
  }

  @Override
  public boolean send(GroupId group, Peer to, Message message) {
    return transport.send(group, to, message);
  }

  @Override
  public void reset(GroupId group, Peer peer, String reason) {
    transport.reset(group, peer, reason);
  }

  @Override
  public void health(GroupId group, boolean serving) {
    transport.health(group, serving);
  }

  @Override
  public void leaving() {
    transport.leaving();
  }

  @Override
  public boolean isAnsweredBy(NodeId peer) {
    return supportsHostMessages() && transport.isAnsweredBy(peer);
  }

  @Override
  public boolean supportsHostMessages() {
    return monitor == null && transport.supportsHostMessages();
  }

  @Override
  public boolean sendHostMessage(NodeId to, Payload message) {
    return supportsHostMessages() && transport.sendHostMessage(to, message);
  }

  @Override
  public String address() {
    return transport.address();
  }

  @Override
  public void close() {
    transport.close();
  }
}
