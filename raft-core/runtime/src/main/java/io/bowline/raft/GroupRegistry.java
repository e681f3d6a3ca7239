package io.bowline.raft;

import io.bowline.raft.host.common.HostException;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Tracks the nodes of a host from the time they open until they are fully closed. Thread-safe.
final class GroupRegistry implements OpenGroups {
  final Map<GroupId, RaftNode<?, ?>> open = new ConcurrentHashMap<>();
  final ReplicaDatabases databases = new ReplicaDatabases();

  /// All nodes that are not fully closed, including those that have already released their storage.
  private final Set<RaftNode<?, ?>> unclosed = new LinkedHashSet<>();

  private final NodeId node;
  private volatile boolean closed;

  GroupRegistry(NodeId node) {
    this.node = node;
  }

  /// Registers a node. Returns null on success, or otherwise the reason for the failure.
  synchronized @Nullable String add(RaftNode<?, ?> opened) {
    if (closed) {
      return closedText();
    }
    if (open.putIfAbsent(opened.group(), opened) != null) {
      return "group '"
          + opened.group()
          + "' was opened concurrently on this host by another caller. A host can run "
          + "only one replica of each group";
    }
    unclosed.add(opened);
    return null;
  }

  /// Throws if the host is closed.
  void requireOpen() throws HostException {
    if (closed) {
      throw new HostException(closedText());
    }
  }

  private String closedText() {
    return "host " + node + " is closed. Open the group on a new host";
  }

  /// Records that the node has released its storage, so that its group can be opened again.
  void onStorageReleased(RaftNode<?, ?> ended) {
    open.remove(ended.group(), ended);
  }

  synchronized void onClosed(RaftNode<?, ?> ended) {
    unclosed.remove(ended);
  }

  /// Closes all nodes concurrently and rejects new ones.
  ///
  /// @param afterClose runs after the last node has closed, even if that is after the timeout
  /// @return whether all nodes closed within the timeout
  boolean close(Duration timeout, Runnable afterClose, Executor executor) {
    List<RaftNode<?, ?>> nodes;
    synchronized (this) {
      closed = true;
      nodes = List.copyOf(unclosed);
    }
    CompletableFuture<?>[] ends =
        nodes.stream().map(group -> group.beginClose(timeout)).toArray(CompletableFuture<?>[]::new);
    boolean all =
        RaftNode.await(CompletableFuture.allOf(ends).thenRunAsync(afterClose, executor), timeout);
    if (!all) {
      for (RaftNode<?, ?> group : nodes) {
        group.warnUnclosed(timeout);
        // The host stops its timers next, and a leadership transfer would then never time out.
        var _ = group.runtime().close(0);
      }
    }
    return all;
  }

  @Override
  public @Nullable Replica replica(GroupId group) {
    RaftNode<?, ?> found = open.get(group);
    return found == null ? null : found.replica();
  }

  @Override
  public List<Replica> replicas() {
    return new TreeMap<>(open).values().stream().map(RaftNode::replica).toList();
  }

  @Override
  public Set<NodeId> peerHosts() {
    Set<NodeId> hosts = new TreeSet<>();
    open.values()
        .forEach(group ->
            group.runtime().membership().members().forEach(member -> hosts.add(member.id())));
    hosts.remove(node);
    return hosts;
  }
}
