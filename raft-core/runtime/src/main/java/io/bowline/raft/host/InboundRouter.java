package io.bowline.raft.host;

import io.bowline.raft.host.autopilot.Autopilot;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.request.ReplyBuffer;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.TransportHandler;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Routes everything that the transport receives to the addressed group. Called on transport
/// threads; never blocks.
public final class InboundRouter implements TransportHandler {
  private final NodeId self;
  private final OpenGroups groups;
  private final MultiGroupServices services;
  private final HostLiveness liveness;
  private final Predicate<GroupId> isStarting;

  /// `isStarting` says whether a group that is not open may yet open as the host starts.
  public InboundRouter(
      NodeId self, OpenGroups groups, MultiGroupServices services, Predicate<GroupId> isStarting) {
    this.isStarting = isStarting;
    this.self = self;
    this.groups = groups;
    this.services = services;
    this.liveness = new HostLiveness(groups);
  }

  private @Nullable NodeRuntime runtime(GroupId group) {
    Replica node = groups.replica(group);
    return node == null ? null : node.runtime();
  }

  @Override
  public void opened(GroupLink link) {
    NodeRuntime runtime = runtime(link.group());
    if (runtime != null) {
      runtime.handshakes().onLinkOpened(link);
    }
  }

  @Override
  public void handshakeReceived(GroupLink link, HandshakeMessage message) {
    NodeRuntime runtime = runtime(link.group());
    if (runtime != null) {
      runtime.handshakes().onMessage(link, message);
    }
  }

  @Override
  public void refused(GroupLink link, String reason) {
    NodeRuntime runtime = runtime(link.group());
    if (runtime != null) {
      runtime.handshakes().onLinkRefused(link, reason);
    }
  }

  @Override
  public void closed(GroupLink link) {
    NodeRuntime runtime = runtime(link.group());
    if (runtime != null) {
      runtime.handshakes().onLinkClosed(link);
    }
  }

  @Override
  public void gone(GroupId group, NodeId peer, long connection) {
    NodeRuntime runtime = runtime(group);
    if (runtime != null) {
      runtime.onPeerExited(peer, connection);
    }
  }

  @Override
  public void received(GroupId group, Peer from, Message message) {
    NodeRuntime runtime = runtime(group);
    // Drop a message that claims to come from a node other than the one that identified itself
    // when this connection was opened.
    if (runtime != null && message.from().equals(from.id())) {
      runtime.onMessage(message, from.incarnation());
    }
  }

  @Override
  public void onHostMessage(NodeId from, Payload message) {
    services.onMessage(from, HostMessageCodec.decode(message));
  }

  @Override
  public boolean needsRestart() {
    return liveness.needsRestart();
  }

  @Override
  public void onCredentialsReloaded(@Nullable String error) {
    for (Replica replica : groups.replicas()) {
      replica.runtime().guard().failures().update(Work.CERTIFICATE_RELOAD, error);
    }
  }

  @Override
  public void requests(List<ClientRequest> batch, ReplySink replies) {
    ReplyBuffer buffer = new ReplyBuffer(replies, batch.size());
    int from = 0;
    while (from < batch.size()) {
      GroupId group = batch.get(from).group();
      int to = from + 1;
      while (to < batch.size() && batch.get(to).group().equals(group)) {
        to++;
      }
      List<ClientRequest> part = to - from == batch.size() ? batch : batch.subList(from, to);
      Replica node = groups.replica(group);
      if (node == null) {
        // A new client gives up once every host has answered NotServed.
        Refusal refusal =
            isStarting.test(group)
                ? new Refusal.NotLeader()
                : new Refusal.NotServed("node " + self + " serves no group '" + group + "'");
        redirect(part, group, refusal, buffer);
      } else if (isJoining(node.runtime()) && services.autopilot() != null) {
        // The replica knows no member, and never will if its move was abandoned.
        Refusal joining = node.runtime().notBootstrapped();
        part.forEach(_ -> node.runtime().refusals().count(joining));
        redirect(part, group, joining, buffer);
      } else {
        dispatch(node, part, replies, buffer);
      }
      from = to;
    }
    buffer.flush();
  }

  private static boolean isJoining(NodeRuntime runtime) {
    return runtime.bootstrapId() == null
        && runtime.bootstrapStatus().state() == Founding.State.JOINING;
  }

  /// Passes client requests to the node of their group. If the application's command codec runs out
  /// of memory, that node halts, but the error does not reach the transport thread, which also
  /// serves other groups.
  private static void dispatch(
      Replica node, List<ClientRequest> batch, ReplySink replies, ReplyBuffer buffer) {
    try {
      node.clientRequests().handle(batch, replies.handshakes(), buffer);
    } catch (Throwable e) {
      node.runtime().guard().reportException("the command codec", e);
    }
  }

  /// Answers requests for a group that has no member here. Autopilot knows whom to ask about it.
  private void redirect(
      List<ClientRequest> batch, GroupId group, Refusal ifNotFound, ReplyBuffer buffer) {
    // Keep only the IDs, so that a waiting request holds no payload.
    List<Long> ids = batch.stream().map(ClientRequest::id).toList();
    Autopilot autopilot = services.autopilot();
    if (autopilot == null) {
      refuse(ids, ifNotFound, null, buffer);
      return;
    }
    var _ =
        services
            .locator
            .locate(group, ids.size(), autopilot)
            .thenAccept(address -> {
              refuse(ids, ifNotFound, address.orElse(null), buffer);
              buffer.flush();
            });
  }

  private static void refuse(
      List<Long> ids, Refusal ifNotFound, @Nullable String address, ReplyBuffer buffer) {
    // Clients of all releases follow an address in NotLeader, but ignore one in NotServed.
    Refusal refusal = address != null ? new Refusal.NotLeader() : ifNotFound;
    ids.forEach(id -> buffer.add(new ClientReply.Refused(id, refusal, null, address)));
  }
}
