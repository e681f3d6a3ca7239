package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.internal.net.InputBounds;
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

/**
 * Owns a host's outgoing connections, which all groups share: two to each peer, and a third once
 * that peer needs a snapshot. Thread-safe.
 */
public final class PeerDialerRegistry {
  /** The dialers for one peer. The first is for the control connection. */
  private static final class Links {
    final Set<GroupId> groups = ConcurrentHashMap.newKeySet();
    final List<PeerDialer> all = new CopyOnWriteArrayList<>();

    /** The number of groups that use each address list. Guarded by the registry's lock. */
    final Map<List<String>, Integer> named = new LinkedHashMap<>();

    List<String> addresses() {
      return named.keySet().stream().flatMap(List::stream).distinct().toList();
    }
  }

  private final TransportContext context;

  /**
   * Each group's peer addresses, as last passed to {@link #peers}. Guarded by this object's lock.
   */
  private final Map<GroupId, Map<NodeId, List<String>>> members = new HashMap<>();

  private final Map<NodeId, Links> links = new ConcurrentHashMap<>();

  public PeerDialerRegistry(TransportContext context) {
    this.context = context;
  }

  public synchronized void peers(GroupId group, Map<NodeId, List<String>> addresses) {
    Map<NodeId, List<String>> dialable = new LinkedHashMap<>();
    addresses.forEach(
        (peer, where) -> {
          List<String> usable = where.stream().filter(one -> isDialable(peer, one)).toList();
          if (!usable.isEmpty() && !peer.equals(context.local.node())) {
            dialable.put(peer, usable);
          }
        });
    connect(group, members.put(group, dialable), dialable);
  }

  public synchronized void forget(GroupId group) {
    connect(group, members.remove(group), Map.of());
  }

  /**
   * Validates an address from the membership. A malformed one is logged and skipped, so that other
   * members are unaffected.
   */
  private boolean isDialable(NodeId peer, String address) {
    try {
      HostPort.parse("address of member " + peer, address);
      return true;
    } catch (IllegalArgumentException e) {
      context.warnings.warn("a member cannot be reached", peer, InputBounds.text(e));
      return false;
    }
  }

  /**
   * Updates the dialers after one group's peers changed. The cost does not depend on the number of
   * groups.
   */
  private void connect(
      GroupId group, @Nullable Map<NodeId, List<String>> before, Map<NodeId, List<String>> now) {
    Set<NodeId> peers = new LinkedHashSet<>(now.keySet());
    peers.addAll(before == null ? Set.of() : before.keySet());
    for (NodeId peer : peers) {
      Links to = links.computeIfAbsent(peer, any -> new Links());
      List<String> wanted = now.get(peer);
      if (wanted != null) {
        to.named.merge(wanted, 1, Integer::sum);
        to.groups.add(group);
      } else {
        to.groups.remove(group);
      }
      if (before != null && before.containsKey(peer)) {
        to.named.computeIfPresent(
            before.get(peer), (addresses, count) -> count == 1 ? null : count - 1);
      }
      connect(peer, to, group);
    }
  }

  private void connect(NodeId peer, Links to, GroupId changed) {
    if (to.groups.isEmpty()) {
      drop(peer);
    } else if (to.all.isEmpty()) {
      dial(peer, to, ConnectionKind.CONTROL);
      dial(peer, to, ConnectionKind.ENTRIES);
    } else {
      for (PeerDialer link : to.all) {
        link.refresh(changed);
        link.addresses(to.addresses());
      }
    }
  }

  private void dial(NodeId peer, Links to, ConnectionKind kind) {
    PeerDialer made = new PeerDialer(context, peer, to.addresses(), kind, to.groups);
    to.all.add(made);
    context.after(0, made::dial); // Creating a channel is slow, so use the timer thread.
  }

  /** Opens the snapshot connection to the peer unless it already exists. */
  public synchronized void getsSnapshots(NodeId peer) {
    Links known = links.get(peer);
    if (known != null && known.all.size() == 2) {
      dial(peer, known, ConnectionKind.SNAPSHOTS);
    }
  }

  /** Returns the control stream to the peer if its hello has arrived. */
  public Optional<OutboundPeerStream> control(NodeId peer) {
    Links known = links.get(peer);
    return known == null || known.all.isEmpty() ? Optional.empty() : known.all.get(0).open();
  }

  private void drop(NodeId peer) {
    Links gone = links.remove(peer);
    if (gone != null) {
      gone.all.forEach(PeerDialer::close);
    }
  }

  /** Starts the handshakes of a newly opened group on the existing connections. */
  public void refresh(GroupId group) {
    links.values().forEach(of -> of.all.forEach(link -> link.refresh(group)));
  }

  /** Skips the reconnect backoff for a peer that has just connected to this host. */
  public void seen(NodeId peer) {
    Links known = links.get(peer);
    if (known != null) {
      known.all.forEach(PeerDialer::nudge);
    }
  }

  public synchronized void close() {
    members.clear();
    new ArrayList<>(links.keySet()).forEach(this::drop);
  }
}
