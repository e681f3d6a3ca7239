package io.bowline.raft.grpc;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// One group on real nodes in this JVM, for integration tests. The nodes use plaintext gRPC on
/// loopback ports, and a temporary directory that [#close] deletes.
///
/// ```java
/// try (var nodes = LocalCluster.start(3, member -> member.group(Visits.SERVICE))) {
///   nodes.client().submitAndWait(Visits.VISIT, "ada");
///   nodes.isolate(nodes.leader());
///   nodes.client().submitAndWait(Visits.VISIT, "ada"); // Commits under the next leader.
/// }
/// ```
///
/// `Visits` is the example of `RocksService`. A state machine with plain commands also needs its
/// codecs, as in `member.group(machine).commands(codec).replies(codec)`.
///
/// A stopped node loses no writes. To test crashes and disk faults, use the simulator in
/// `raft-testkit`.
///
/// The methods block, and may be called from any thread. A method that waits throws
/// [IllegalStateException] after one minute, or if its thread is interrupted.
///
/// @param <C> the command and query type
/// @param <R> the reply type
public final class LocalCluster<C, R> implements AutoCloseable {
  private static final GroupId GROUP = GroupId.of("local");
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final int MAX_SIZE = 9;

  /// Configures the replica of a node, at each of its starts.
  ///
  /// @param <C> the command and query type
  /// @param <R> the reply type
  @FunctionalInterface
  public interface Service<C, R> {
    /// Returns the builder from [Node#group], with its codecs but with no directory or storage.
    ///
    /// @throws Exception to fail the start
    GroupBuilder<C, R> describe(Node node) throws Exception;
  }

  /// A node that is starting.
  public static final class Node {
    private final RaftHost host;
    private final Path home;
    private @Nullable AutoCloseable state;

    private Node(RaftHost host, Path home) {
      this.host = host;
      this.home = home;
    }

    /// Returns the node's ID: `n1`, `n2` and so on.
    public NodeId id() {
      return host.node();
    }

    /// Returns an existing directory for the service's own files, which survives restarts.
    public Path directory() {
      return home.resolve("state");
    }

    /// Begins to configure the replica.
    ///
    /// @param machine a new state machine. If it is [AutoCloseable], the cluster closes it after
    ///   the node has stopped
    public <C, R> GroupBuilder<C, R> group(StateMachine<C, R> machine) {
      state = machine instanceof AutoCloseable closeable ? closeable : null;
      return host.group(GROUP, machine);
    }

    /// Begins to configure the replica of a service that opens its own files.
    public <C, R> GroupBuilder<C, R> group(StateMachineFactory<C, R> service) {
      return host.group(GROUP, service);
    }

    private void close() {
      // A state machine may hold native memory, so it stays open while the node could call it.
      if (!host.close(MAX_WAIT)) {
        throw new IllegalStateException(id() + " did not stop; its log says what it waits for");
      }
      try {
        if (state != null) {
          state.close();
        }
      } catch (Exception e) {
        throw new IllegalStateException("cannot close the state machine of " + id(), e);
      }
    }
  }

  private final Service<C, R> service;
  private final Path root;
  private final Set<NodeId> isolated = ConcurrentHashMap.newKeySet();

  // Read without the lock, which stop holds while it waits for code that may use this cluster.
  private final Map<NodeId, String> addresses = new ConcurrentSkipListMap<>();
  private final Map<NodeId, RaftNode<C, R>> replicas = new ConcurrentSkipListMap<>();
  private volatile @Nullable RaftClient<C, R> client;

  // Guarded by this.
  private final Map<NodeId, Node> running = new TreeMap<>();
  private @Nullable GrpcClientTransport clientTransport;
  private boolean closed;

  private LocalCluster(Service<C, R> service, Path root) {
    this.service = service;
    this.root = root;
  }

  /// Starts a new group at the newest feature level, and waits until it has a leader.
  ///
  /// @param size the number of voters, from 1 to 9
  /// @throws IllegalStateException if a node cannot start; the cause says why
  public static <C, R> LocalCluster<C, R> start(int size, Service<C, R> service) {
    Objects.requireNonNull(service, "service");
    if (size < 1 || size > MAX_SIZE) {
      throw new IllegalArgumentException("size=" + size + ": pass 1 to " + MAX_SIZE + " nodes");
    }
    LocalCluster<C, R> cluster;
    try {
      cluster = new LocalCluster<>(service, Files.createTempDirectory("bowline-local-"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      cluster.bootstrap(size);
      cluster.leader();
      return cluster;
    } catch (RuntimeException | Error e) {
      closeAfter(e, cluster::close);
      throw e;
    }
  }

  private synchronized void bootstrap(int size) {
    List<Member> voters = new ArrayList<>();
    for (int i = 1; i <= size; i++) {
      NodeId id = NodeId.of("n" + i);
      addresses.put(id, listen(id, "127.0.0.1:0").host.address());
      voters.add(Member.voter(id, address(id)));
    }
    Membership initial = Membership.of(voters.toArray(Member[]::new));
    List.copyOf(running.values()).forEach(node -> open(node, initial));
    clientTransport = GrpcClientTransport.plaintext();
    client =
        node(voters.getFirst().id())
            .clientBuilder()
            .transport(clientTransport)
            .timeout(MAX_WAIT)
            .open();
  }

  private Node listen(NodeId id, String address) {
    long deadline = System.nanoTime() + MAX_WAIT.toNanos();
    while (true) {
      GrpcTransport grpc = GrpcTransport.builder().plaintext().listen(address).build();
      try {
        RaftHost host =
            RaftHost.builder()
                .cluster(ClusterId.of("local"))
                .node(id)
                .transport(
                    new IsolatableTransport(
                        grpc, peer -> isolated.contains(id) || isolated.contains(peer)))
                .open();
        Node node = new Node(host, root.resolve(id.value()));
        running.put(id, node);
        return node;
      } catch (RaftException e) {
        // While a node is stopped, any outgoing connection can take its port for a moment.
        grpc.close();
        pause(deadline, id + " cannot listen on " + address, e);
      }
    }
  }

  /// Opens the node's replica, and bootstraps it if `initial` is given.
  private void open(Node node, @Nullable Membership initial) {
    try {
      Files.createDirectories(node.directory());
      GroupBuilder<C, R> group = service.describe(node).directory(node.home.resolve("raft"));
      replicas.put(node.id(), initial == null ? group.resume() : group.bootstrap(initial));
    } catch (Exception e) {
      closeAfter(e, () -> stop(node.id()));
      throw new IllegalStateException("cannot start " + node.id() + ": " + e.getMessage(), e);
    }
  }

  /// Returns the cluster's client, whose calls time out after one minute. Do not close it.
  public RaftClient<C, R> client() {
    return Objects.requireNonNull(client);
  }

  /// Returns the IDs of all nodes, including stopped ones.
  public List<NodeId> nodes() {
    return List.copyOf(addresses.keySet());
  }

  /// Returns a node's `host:port`, which stays the same across restarts.
  ///
  /// @throws IllegalArgumentException if the cluster has no such node
  public String address(NodeId id) {
    String address = addresses.get(id);
    if (address == null) {
      throw new IllegalArgumentException("there is no node " + id + ": pass one of " + nodes());
    }
    return address;
  }

  /// Returns a running node's replica. A restart replaces it.
  ///
  /// @throws IllegalStateException if the node is stopped
  public RaftNode<C, R> node(NodeId id) {
    address(id);
    RaftNode<C, R> replica = replicas.get(id);
    if (replica == null) {
      throw new IllegalStateException(id + " is stopped: restart it first");
    }
    return replica;
  }

  /// Waits until a majority of the nodes follow one leader, and returns it. Isolated nodes do not
  /// count, so after `isolate(leader())` it returns another node. Until its first commit, a new
  /// leader refuses direct reads with `NotLeader`; a client retries them.
  public NodeId leader() {
    long deadline = System.nanoTime() + MAX_WAIT.toNanos();
    NodeId leader;
    while ((leader = findLeader()) == null) {
      pause(deadline, "the cluster has no leader: restart or heal a majority of its nodes", null);
    }
    return leader;
  }

  private @Nullable NodeId findLeader() {
    Map<NodeId, RaftNode<C, R>> connected = new TreeMap<>(replicas);
    connected.keySet().removeAll(isolated);
    for (NodeId id : connected.keySet()) {
      long followers = connected.values().stream().filter(node -> id.equals(node.leader())).count();
      if (Objects.requireNonNull(connected.get(id)).isLeader()
          && followers > addresses.size() / 2) {
        return id;
      }
    }
    return null;
  }

  /// Stops a node, if it is running. A leader first transfers its leadership.
  public synchronized void stop(NodeId id) {
    address(id);
    replicas.remove(id);
    Node node = running.remove(id);
    if (node != null) {
      node.close();
    }
  }

  /// Stops a node if it is running, and starts it with its files and a new state machine.
  ///
  /// @throws IllegalStateException if the node cannot start, or the cluster is closed
  public synchronized void restart(NodeId id) {
    if (closed) {
      throw new IllegalStateException("cannot restart " + id + ", because the cluster is closed");
    }
    stop(id);
    open(listen(id, address(id)), null);
  }

  /// Drops all messages between a node and its peers until [#heal]. Clients still reach it.
  public void isolate(NodeId id) {
    address(id);
    isolated.add(id);
  }

  /// Ends the isolation of all nodes.
  public void heal() {
    isolated.clear();
  }

  /// Closes the client, stops all nodes and deletes their files.
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (client != null) {
      client.close();
    }
    if (clientTransport != null) {
      clientTransport.close();
    }
    // Stop the leaders last, so that none starts a transfer or an election that must then end.
    List<NodeId> order = new ArrayList<>(running.keySet());
    order.sort(Comparator.comparing(id -> replicas.containsKey(id) && node(id).isLeader()));
    IllegalStateException failed = new IllegalStateException("cannot close the cluster in " + root);
    order.forEach(id -> closeAfter(failed, () -> stop(id)));
    if (failed.getSuppressed().length > 0) {
      throw failed;
    }
    try {
      MoreFiles.deleteRecursively(root, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void closeAfter(Throwable failure, Runnable close) {
    try {
      close.run();
    } catch (RuntimeException e) {
      failure.addSuppressed(e);
    }
  }

  private static void pause(long deadlineNanos, String problem, @Nullable Exception cause) {
    if (Thread.currentThread().isInterrupted() || System.nanoTime() - deadlineNanos > 0) {
      throw new IllegalStateException(problem, cause);
    }
    LockSupport.parkNanos(POLL_INTERVAL.toNanos());
  }
}
