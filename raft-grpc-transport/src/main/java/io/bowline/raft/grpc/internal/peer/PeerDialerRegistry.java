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
 * The connections that this host dials: two to each peer of any group, and a third one from the
 * moment at which a snapshot is to be sent there.
 */
public final class PeerDialerRegistry {
  /** To one peer; the first link is for control. */
  private static final class Links {
    final Set<GroupId> groups = ConcurrentHashMap.newKeySet();
    final List<PeerDialer> all = new CopyOnWriteArrayList<>();

    /** How many groups name each list of addresses; guarded by the links. */
    final Map<List<String>, Integer> named = new LinkedHashMap<>();

    List<String> addresses() {
      return named.keySet().stream().flatMap(List::stream).distinct().toList();
    }
  }

  private final TransportContext context;

  /** What was said by {@link #peers}, guarded by this. */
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

  /** A membership entry may hold anything; the other members are served all the same. */
  private boolean isDialable(NodeId peer, String address) {
    try {
      HostPort.parse("address of member " + peer, address);
      return true;
    } catch (IllegalArgumentException e) {
      context.warnings.warn("a member cannot be reached", peer, InputBounds.text(e));
      return false;
    }
  }

  /** Brings the links in line with what one group wants now; other groups cost nothing. */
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
    context.after(0, made::dial); // not here: to make a channel takes its time
  }

  /** There is a snapshot for that peer, and no connection for it. */
  public synchronized void getsSnapshots(NodeId peer) {
    Links known = links.get(peer);
    if (known != null && known.all.size() == 2) {
      dial(peer, known, ConnectionKind.SNAPSHOTS);
    }
  }

  /** The control stream to that peer, if it has said hello. */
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

  /** The host serves that group now. */
  public void refresh(GroupId group) {
    links.values().forEach(of -> of.all.forEach(link -> link.refresh(group)));
  }

  /** That peer has dialled this host. */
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
