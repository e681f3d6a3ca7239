package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/// Owns a host's outgoing connections, which all groups share. Each peer has one for control
/// messages such as votes and heartbeats, one for log entries, and a third once it needs a
/// snapshot. Thread-safe.
public final class PeerDialerRegistry {
  /// The outgoing connections to one peer, each maintained by a `PeerDialer`. The first carries
  /// control messages such as votes and heartbeats.
  private static final class PeerConnections {
    final Set<GroupId> groups = ConcurrentHashMap.newKeySet();
    final List<PeerDialer> dialers = new CopyOnWriteArrayList<>();

    /// Groups may know this peer by different lists of addresses. This counts the groups that use
    /// each list. Guarded by the registry's lock.
    final Map<List<String>, Integer> addressRefCounts = new LinkedHashMap<>();

    List<String> addresses() {
      return addressRefCounts.keySet().stream().flatMap(List::stream).distinct().toList();
    }
  }

  private final TransportContext context;

  /// Each group's peer addresses, as last passed to [#setPeers]. Guarded by this object's lock.
  private final Map<GroupId, Map<NodeId, List<String>>> members = new HashMap<>();

  private final Map<NodeId, PeerConnections> connections = new ConcurrentHashMap<>();

  public PeerDialerRegistry(TransportContext context) {
    this.context = context;
  }

  public synchronized void setPeers(GroupId group, Map<NodeId, List<String>> addresses) {
    Map<NodeId, List<String>> dialable = new LinkedHashMap<>();
    addresses.forEach((peer, where) -> {
      List<String> usable = where.stream().filter(one -> isDialable(peer, one)).toList();
      if (!usable.isEmpty() && !peer.equals(context.local.node())) {
        dialable.put(peer, usable);
      }
    });
    reconcile(group, members.put(group, dialable), dialable);
  }

  public synchronized void removeGroup(GroupId group) {
    reconcile(group, members.remove(group), Map.of());
  }

  /// Validates an address from the membership. A malformed one is logged and skipped, so that other
  /// members are unaffected.
  private boolean isDialable(NodeId peer, String address) {
    try {
      HostPort.parse("address of member " + peer, address);
      return true;
    } catch (IllegalArgumentException e) {
      context.warnings.warn("a member cannot be reached", peer, NetworkInputChecks.sanitize(e));
      return false;
    }
  }

  /// Opens, updates or closes outgoing connections after one group's peers changed. The cost does
  /// not depend on the number of groups.
  private void reconcile(
      GroupId group, @Nullable Map<NodeId, List<String>> before, Map<NodeId, List<String>> now) {
    Set<NodeId> peers = new LinkedHashSet<>(now.keySet());
    peers.addAll(before == null ? Set.of() : before.keySet());
    for (NodeId peer : peers) {
      PeerConnections to = connections.computeIfAbsent(peer, _ -> new PeerConnections());
      List<String> wanted = now.get(peer);
      if (wanted != null) {
        to.addressRefCounts.merge(wanted, 1, Integer::sum);
        to.groups.add(group);
      } else {
        to.groups.remove(group);
      }
      if (before != null && before.containsKey(peer)) {
        to.addressRefCounts.computeIfPresent(
            before.get(peer), (_, count) -> count == 1 ? null : count - 1);
      }
      reconcile(peer, to, group);
    }
  }

  private void reconcile(NodeId peer, PeerConnections to, GroupId changed) {
    if (to.groups.isEmpty()) {
      drop(peer);
    } else if (to.dialers.isEmpty()) {
      dial(peer, to, ConnectionKind.CONTROL);
      dial(peer, to, ConnectionKind.ENTRIES);
    } else {
      List<String> addresses = to.addresses();
      for (PeerDialer dialer : to.dialers) {
        dialer.refresh(changed);
        dialer.setAddresses(addresses);
      }
    }
  }

  private void dial(NodeId peer, PeerConnections to, ConnectionKind kind) {
    PeerDialer made = new PeerDialer(context, peer, to.addresses(), kind, to.groups);
    to.dialers.add(made);
    context.after(0, made::dial); // Creating a channel is slow, so use the timer thread.
  }

  /// Opens the snapshot connection to the peer unless it already exists.
  public synchronized void ensureSnapshotConnection(NodeId peer) {
    PeerConnections known = connections.get(peer);
    if (known != null && known.dialers.size() == 2) {
      dial(peer, known, ConnectionKind.SNAPSHOTS);
    }
  }

  /// Returns the stream that carries votes and heartbeats to the peer, or empty if it has not
  /// completed its handshake.
  public Optional<OutboundPeerStream> controlStream(NodeId peer) {
    PeerConnections known = connections.get(peer);
    return known == null || known.dialers.isEmpty()
        ? Optional.empty()
        : known.dialers.getFirst().openStream();
  }

  private void drop(NodeId peer) {
    PeerConnections gone = connections.remove(peer);
    if (gone != null) {
      gone.dialers.forEach(PeerDialer::close);
    }
  }

  /// Starts the handshakes of a newly opened group on the existing connections.
  public void refresh(GroupId group) {
    connections.values().forEach(of -> of.dialers.forEach(dialer -> dialer.refresh(group)));
  }

  /// Skips the reconnect backoff for a peer that has just connected to this host.
  public void onInboundConnection(NodeId peer) {
    PeerConnections known = connections.get(peer);
    if (known != null) {
      known.dialers.forEach(PeerDialer::skipBackoff);
    }
  }

  public synchronized void close() {
    members.clear();
    new ArrayList<>(connections.keySet()).forEach(this::drop);
  }
}
