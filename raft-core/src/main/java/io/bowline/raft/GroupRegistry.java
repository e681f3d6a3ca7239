package io.bowline.raft;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The nodes that a host serves, and those that are not closed to the end. Safe from any thread. */
final class GroupRegistry {
  final Map<GroupId, RaftNode<?, ?>> open = new ConcurrentHashMap<>();

  /** Also those whose group may be opened again. */
  private final Set<RaftNode<?, ?>> unclosed = new LinkedHashSet<>();

  private final NodeId node;
  private volatile boolean closed;

  GroupRegistry(NodeId node) {
    this.node = node;
  }

  /** Serves that node from now on; null, or why not. */
  synchronized @Nullable String add(RaftNode<?, ?> opened) {
    if (closed) {
      return closedText();
    }
    if (open.putIfAbsent(opened.group(), opened) != null) {
      return "group '" + opened.group() + "' was opened on this host meanwhile";
    }
    unclosed.add(opened);
    return null;
  }

  /** Refuses what would be opened on a host that is closed. */
  void requireOpen() throws RaftException {
    if (closed) {
      throw new RaftException(closedText());
    }
  }

  private String closedText() {
    return "host " + node + " is closed: open another one for this group";
  }

  /** Its directory is free: the group may be opened again. */
  void released(RaftNode<?, ?> ended) {
    open.remove(ended.group(), ended);
  }

  synchronized void closed(RaftNode<?, ?> ended) {
    unclosed.remove(ended);
  }

  /**
   * Closes all at the same time, and takes none any more.
   *
   * @param behind runs when the last one is closed, also if that is later
   * @return whether that was in time
   */
  boolean close(Duration patience, Runnable behind) {
    List<RaftNode<?, ?>> nodes;
    synchronized (this) {
      closed = true;
      nodes = List.copyOf(unclosed);
    }
    CompletableFuture<?>[] ends =
        nodes.stream().map(group -> group.end(patience)).toArray(CompletableFuture<?>[]::new);
    boolean all = RaftNode.await(CompletableFuture.allOf(ends).thenRun(behind), patience);
    if (!all) {
      nodes.forEach(group -> group.warnUnclosed(patience));
    }
    return all;
  }

  /** The other members of all groups. */
  Set<NodeId> hosts() {
    Set<NodeId> hosts = new TreeSet<>();
    open.values()
        .forEach(
            group ->
                group.runtime().membership().members().forEach(member -> hosts.add(member.id())));
    hosts.remove(node);
    return hosts;
  }
}
