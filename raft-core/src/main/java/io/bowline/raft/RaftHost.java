package io.bowline.raft;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Problems;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One node of a cluster in this process: its id, its transport, its threads. Opens a {@link
 * RaftNode} for each group. Safe from any thread.
 */
public final class RaftHost implements AutoCloseable {
  private final ClusterId cluster;
  private final NodeId node;
  private final Transport transport;
  private final NodeEnvironment environment;
  private final @Nullable RaftMetrics metrics;
  private final @Nullable Tracer tracer;
  private final boolean ownsEnvironment;
  private final int maxMessageBytes;
  final GroupRegistry nodes;
  final Map<GroupId, RaftNode<?, ?>> groups;
  final HostServices commons;

  private RaftHost(
      ClusterId cluster,
      NodeId node,
      Transport transport,
      NodeEnvironment environment,
      Builder given) {
    this.cluster = cluster;
    this.node = node;
    this.transport = transport;
    this.environment = environment;
    this.ownsEnvironment = given.environment == null;
    this.metrics = given.metrics;
    this.tracer = given.tracer;
    this.maxMessageBytes = given.maxMessageBytes;
    this.nodes = new GroupRegistry(node);
    this.groups = nodes.open;
    this.commons = new HostServices(this, given.quiesceAfter, given.cacheBytes);
  }

  /**
   * Describes a host.
   *
   * @return a new builder
   */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Describes a group that this host is to serve.
   *
   * @param group its id
   * @param stateMachine what is replicated
   * @param <C> a command
   * @param <R> a reply
   * @return a builder whose {@code bootstrap} or {@code resume} opens the node
   */
  public <C, R> GroupBuilder<C, R> group(GroupId group, StateMachine<C, R> stateMachine) {
    return new GroupBuilder<>(this, group, stateMachine);
  }

  /**
   * Opens a directory for many groups, and makes it if there is none; blocks while its log is read.
   * A host may have several, one on each disk.
   *
   * <p>Use this method for the first start only, and {@link #resumeDirectory} afterwards: this one
   * cannot tell an unmounted disk from a new one.
   *
   * @param path of this host alone
   * @param options of its log, whose blocks always begin at multiples of 4096
   * @param factory describes its groups
   * @return open until this host is closed; none of its groups is yet
   * @throws RaftException if it is in use, is somebody else's, or is damaged
   */
  public HostDirectory directory(Path path, StorageOptions options, GroupFactory factory)
      throws RaftException {
    return HostDirectory.open(this, path, options, factory);
  }

  /**
   * Opens a host directory that must already exist, and blocks while its log is read. If the path
   * is wrong or the disk is not mounted, this method fails and writes nothing.
   *
   * @param path a directory that {@link #directory} created for this host
   * @param options the options of its log
   * @param factory describes its groups
   * @return the directory, open until this host is closed; {@link HostDirectory#resumeAll} opens
   *     its groups
   * @throws RaftException with {@link RaftException.Reason#NO_DIRECTORY} if there is no host
   *     directory; also if it is in use, belongs to another node or cluster, or is corrupt
   */
  public HostDirectory resumeDirectory(Path path, StorageOptions options, GroupFactory factory)
      throws RaftException {
    nodes.requireOpen();
    try {
      if (!SharedLog.exists(environment().disk(), path)) {
        throw new RaftException(
            RaftException.Reason.NO_DIRECTORY,
            path
                + " holds no host directory. Check the path and that the disk is mounted;"
                + " on a first start, create it with RaftHost.directory");
      }
    } catch (StorageException e) {
      throw RaftException.of(e);
    }
    return directory(path, options, factory);
  }

  /**
   * Where other nodes and clients reach this host.
   *
   * @return {@code host:port}
   */
  public String address() {
    return transport.address();
  }

  /**
   * This host's id within its cluster.
   *
   * @return the id
   */
  public NodeId node() {
    return node;
  }

  /**
   * The groups that are open here now.
   *
   * @return a copy, in the order of their ids
   */
  public Map<GroupId, RaftNode<?, ?>> groups() {
    return new TreeMap<>(groups);
  }

  ClusterId cluster() {
    return cluster;
  }

  Transport transport() {
    return transport;
  }

  NodeEnvironment environment() {
    return environment;
  }

  int maxMessageBytes() {
    return maxMessageBytes;
  }

  @Nullable Tracer tracer() {
    return tracer;
  }

  NodeMetrics metricsOf(GroupId group, UserCodeGuard foreign) {
    return MetricsAdapter.of(metrics, group, node, foreign);
  }

  /**
   * Closes all groups, then the transport and the threads. Waits at most 10 s, however many groups
   * there are, and logs which are still open then. Idempotent.
   */
  @Override
  public void close() {
    close(RaftNode.CLOSE_TIMEOUT);
  }

  /**
   * Closes all groups at the same time, those that lead behind their hand-over, then the transport
   * and the threads.
   *
   * @param patience how long to wait for all of them together
   * @return true if every group is closed as by {@link RaftNode#close(Duration)}; false if one was
   *     not in time
   */
  public boolean close(Duration patience) {
    commons.stop();
    boolean all = nodes.close(patience, commons::closeDirectories);
    try {
      transport.close();
    } finally {
      if (ownsEnvironment) {
        environment.close();
      }
    }
    return all;
  }

  /** Collects the parts of a host. */
  public static final class Builder {
    static {
      EnvironmentInjector.leadsTo((builder, world) -> ((Builder) builder).environment(world));
    }

    private @Nullable ClusterId cluster;
    private @Nullable NodeId node;
    private @Nullable Transport transport;
    private @Nullable NodeEnvironment environment;
    private @Nullable RaftMetrics metrics;
    private @Nullable Tracer tracer;
    private @Nullable Executor callbackExecutor;
    private @Nullable Disk disk;
    private int maxMessageBytes = 8 << 20;
    private @Nullable Duration quiesceAfter;
    private long cacheBytes = 256 << 20;
    private boolean balances;

    private Builder() {}

    /**
     * Required.
     *
     * @param id nodes of another cluster are refused
     * @return this
     */
    public Builder cluster(ClusterId id) {
      cluster = id;
      return this;
    }

    /**
     * Required.
     *
     * @param id this node's name within the cluster
     * @return this
     */
    public Builder node(NodeId id) {
      node = id;
      return this;
    }

    /**
     * Required; the host starts and closes it.
     *
     * @param carrier not started yet
     * @return this
     */
    public Builder transport(Transport carrier) {
      transport = carrier;
      return this;
    }

    /**
     * Default: none.
     *
     * @param sink where figures go
     * @return this
     */
    public Builder metrics(RaftMetrics sink) {
      metrics = sink;
      return this;
    }

    /**
     * Default: none.
     *
     * @param traces hears the way of each command that is traced through a node of this host
     * @return this
     */
    public Builder tracer(Tracer traces) {
      tracer = traces;
      return this;
    }

    /**
     * Where futures complete and listeners are called; default: threads of the host's own. A node's
     * callbacks are called in order and one at a time. They may call any method of this library
     * that returns at once, and should not block. One that waits nevertheless, for another outcome
     * for example, is overtaken after 50 ms to 100 ms: other callbacks of its node are then called
     * beside it, the newest first, on threads of the host, so that what it waits for comes, or its
     * deadline. At most 256 callbacks of a host may wait at once; beyond that outcomes are told
     * late. Other groups and deadlines never wait for a callback; what it throws is logged and
     * lost.
     *
     * @param executor runs tasks in order or beside one another; what it refuses runs on a thread
     *     of the host, which is logged; {@code execute} itself must not wait, for it is called on a
     *     stage of the node; {@code Runnable::run} is allowed for callbacks that never block
     * @return this
     */
    public Builder callbackExecutor(Executor executor) {
      callbackExecutor = executor;
      return this;
    }

    /**
     * Default: the file system.
     *
     * @param files decorates or replaces it
     * @return this
     */
    public Builder disk(Disk files) {
      disk = files;
      return this;
    }

    /**
     * Default 8 MiB: the most bytes of entries that are joined in one message to a peer. It bounds
     * batches only: a single entry is always sent, and always taken, whatever it is here and there.
     *
     * @param bytes 64 KiB to 64 MiB
     * @return this
     */
    public Builder maxMessageBytes(int bytes) {
      maxMessageBytes = bytes;
      return this;
    }

    /**
     * Sets when an idle group quiesces, that is, stops its heartbeats and timers until the next
     * request. By default, groups in a {@link HostDirectory} quiesce after one election timeout and
     * other groups never do. Has no effect unless the transport supports host messages.
     *
     * @param idleTime how long a group must receive no requests before it quiesces; at most one
     *     day; zero disables quiescence
     * @return this
     */
    public Builder quiesceAfter(Duration idleTime) {
      quiesceAfter = idleTime;
      return this;
    }

    /**
     * Former name of {@link #quiesceAfter}.
     *
     * @param idleTime see {@link #quiesceAfter}
     * @return this
     * @deprecated use {@link #quiesceAfter}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public Builder restAfter(Duration idleTime) {
      return quiesceAfter(idleTime);
    }

    /**
     * Default 256 MiB: for the newest entries of the groups that may rest, lent to those that do
     * not.
     *
     * @param bytes 0 to 16 GiB; a group has at most its {@link RaftConfig#tailCacheBytes}
     * @return this
     */
    public Builder cacheBytes(long bytes) {
      cacheBytes = bytes;
      return this;
    }

    /**
     * Spreads the leaders of all groups over the hosts that do so too, by count and by load.
     *
     * @return this
     */
    public Builder balanceLeaders() {
      balances = true;
      return this;
    }

    /** Replaces threads, clock, disk and random numbers all at once; the host does not close it. */
    Builder environment(NodeEnvironment world) {
      environment = world;
      return this;
    }

    /**
     * Starts the transport.
     *
     * @return the host, which serves no group yet
     * @throws io.bowline.raft.model.ConfigException naming what is missing
     * @throws RaftException if the transport cannot start: the port is in use, for one; or if the
     *     slf4j on the class path is older than 2.0
     */
    public RaftHost open() throws RaftException {
      Problems problems = new Problems("RaftHost");
      problems.given("cluster", cluster, "name the cluster, the same on all nodes");
      problems.given("node", node, "give this node an id of its own");
      problems.given("transport", transport, "give it a GrpcTransport");
      problems.within("maxMessageBytes", maxMessageBytes, 64 << 10, 64 << 20);
      HostServices.check(problems, quiesceAfter, cacheBytes, balances ? transport : null);
      problems.unless(
          environment == null || (callbackExecutor == null && disk == null),
          "environment=%s comes with an executor and a disk of its own: set it or them",
          environment);
      problems.throwIfAny();
      String unusable = GuardedLogger.unusable(Logger.class);
      if (unusable != null) {
        throw new RaftException(unusable);
      }
      ClusterId ofCluster = Objects.requireNonNull(cluster);
      NodeId self = Objects.requireNonNull(node);
      Transport carrier = Objects.requireNonNull(transport);
      NodeEnvironment world = environment;
      boolean owns = world == null;
      if (world == null) {
        world =
            NodeEnvironment.real(
                self.value(), callbackExecutor, disk == null ? new FileDisk() : disk);
      }
      RaftHost host = new RaftHost(ofCluster, self, carrier, world, this);
      try {
        carrier.start(
            new LocalNode(ofCluster, self, Membership.FEATURE_LEVEL, maxMessageBytes),
            new InboundRouter(host));
      } catch (IOException e) {
        if (owns) {
          world.close();
        }
        throw new RaftException("the transport did not start: " + e.getMessage(), e);
      }
      if (balances) {
        host.commons.balance();
      }
      return host;
    }
  }
}
