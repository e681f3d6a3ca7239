package io.bowline.raft;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.HostCallbacks;
import io.bowline.raft.host.HostDrainer;
import io.bowline.raft.host.HostLiveness;
import io.bowline.raft.host.HostReplacementCall;
import io.bowline.raft.host.InboundRouter;
import io.bowline.raft.host.LogIndexLimiter;
import io.bowline.raft.host.MultiGroupServices;
import io.bowline.raft.host.ReplicaDirectory;
import io.bowline.raft.host.ReplicaRequestHandler;
import io.bowline.raft.host.StoredReplicas;
import io.bowline.raft.host.autopilot.Autopilot;
import io.bowline.raft.host.autopilot.HostList;
import io.bowline.raft.host.common.HostException;
import io.bowline.raft.host.rebuild.DirectoryRebuilder;
import io.bowline.raft.host.rebuild.HostDirectoryLayout;
import io.bowline.raft.logging.BuildVersion;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostDrain;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.ScrubStatus;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.scrub.ScrubTarget;
import io.bowline.raft.runtime.scrub.Scrubber;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The entry point of the library: one cluster node in this process. A host owns the node ID, the
/// transport and the threads, and runs one [RaftNode] for each Raft group.
///
/// This starts the first of three members. `GrpcTransport` is in `raft-grpc-transport`, and
/// `Visits` is the example of `RocksService`.
///
/// ```java
/// GrpcTransport transport = GrpcTransport.builder().listen("host1:7101").tls(tls).build();
/// RaftHost host =
///     RaftHost.builder()
///         .cluster(ClusterId.of("shop"))
///         .node(NodeId.of("n1"))
///         .autopilot(AutopilotConfig.of("n1=host1:7101, n2=host2:7101, n3=host3:7101"))
///         .transport(transport)
///         .open();
/// transport.serveAdmin(host);
/// Runtime.getRuntime().addShutdownHook(new Thread(host::close));
///
/// // The group forms after one call of node.admin().bootstrap(), or of 'bowline admin bootstrap'.
/// RaftNode<Command, Reply> node =
///     host.group(GroupId.of("visits"), Visits.SERVICE).directory(Path.of("data", "n1")).open();
/// ```
///
/// A host's threads are daemon threads, so the JVM exits silently when `main` returns. To keep
/// serving, end `main` with `Thread.currentThread().join()`.
///
/// Thread-safe.
public final class RaftHost implements AutoCloseable {
  private final ClusterId cluster;
  private final NodeId node;
  private final Transport transport;
  private final NodeEnvironment environment;
  final HostMetrics metrics;
  private final HostLiveness liveness;
  private final @Nullable Tracer tracer;
  private final boolean ownsEnvironment;
  private final int maxMessageBytes;
  final Duration compareInterval;
  final boolean isDatabaseVolumePersistent;
  final GroupRegistry nodes;
  final Map<GroupId, RaftNode<?, ?>> groups;
  final MultiGroupServices services;
  final DirectoryRebuilder rebuilder;
  final Scrubber scrubber;
  final HostDrainer drainer;
  final LogIndexLimiter indexLimiter;
  final List<ReplicaDirectory> directories = new CopyOnWriteArrayList<>();

  /// Set once a call of [GroupBuilder#open] has ended, even if it failed.
  volatile boolean hasTriedRoot;

  private RaftHost(
      ClusterId cluster,
      NodeId node,
      Transport transport,
      NodeEnvironment environment,
      Builder builder) {
    this.cluster = cluster;
    this.node = node;
    this.transport = transport;
    this.environment = environment;
    this.ownsEnvironment = builder.environment == null;
    this.tracer = builder.tracer;
    this.maxMessageBytes = builder.maxMessageBytes;
    this.compareInterval = builder.compareInterval;
    this.isDatabaseVolumePersistent = builder.isDatabaseVolumePersistent;
    this.nodes = new GroupRegistry(node);
    this.groups = nodes.open;
    this.metrics = new HostMetrics(builder.metrics, node, environment, nodes);
    this.liveness = new HostLiveness(nodes);
    this.indexLimiter = new LogIndexLimiter(nodes, environment);
    this.drainer = new HostDrainer(node, environment, nodes);
    this.scrubber =
        new Scrubber(
            environment,
            this::scrubTargets,
            builder.scrubBytesPerSecond,
            builder.scrubPause.toNanos());
    GuardedLogger log = GuardedLogger.of(RaftHost.class);
    this.services =
        new MultiGroupServices(
            node,
            environment,
            transport,
            log,
            builder.quiesceAfter,
            builder.cacheBytes,
            nodes,
            (guard, sender) -> new ReplicaRequestHandler(node, nodes, directories, guard, sender));
    this.rebuilder =
        new DirectoryRebuilder(
            node, environment, log, services.replacements, storedReplicas(), builder.rebuildWait());
  }

  private boolean isStarting(GroupId group) {
    return !hasTriedRoot
        || directories.stream().anyMatch(directory -> directory.awaitsFirstOpen(group))
        || groups.containsKey(group); // it has opened since the caller looked
  }

  private StoredReplicas storedReplicas() {
    return new StoredReplicas(nodes, directories, services.requestGuard);
  }

  /// Starts configuring a host.
  ///
  /// @return a new builder
  public static Builder builder() {
    return new Builder();
  }

  /// Starts configuring this host's replica of a group.
  ///
  /// Unless it is a [DurableState], the state machine must be empty, because the node replays its
  /// log into it. To reopen a closed or halted node, call this method again with a new state
  /// machine. A node logs a warning if its state machine has served an earlier node.
  ///
  /// @param group the group ID
  /// @param stateMachine the state machine to replicate
  /// @param <C> the command and query type
  /// @param <R> the reply type
  /// @return a builder whose `bootstrap`, `join` or `resume` method opens the node
  public <C, R> GroupBuilder<C, R> group(GroupId group, StateMachine<C, R> stateMachine) {
    return new GroupBuilder<>(this, group, stateMachine, null);
  }

  /// Starts configuring this host's replica of a group whose state machine has files of its own.
  /// The node opens and closes the state machine. Its files are in the subdirectory `database` of
  /// [GroupBuilder#directory], and the log is in `raft`.
  ///
  /// @param group the group ID
  /// @param service opens the state machine, as a `RocksService` does
  /// @param <C> the command and query type
  /// @param <R> the reply type
  /// @return a builder that opens the node
  public <C, R> GroupBuilder<C, R> group(GroupId group, StateMachineFactory<C, R> service) {
    return new GroupBuilder<>(this, group, null, Objects.requireNonNull(service, "service"));
  }

  /// Opens or creates a directory in which many groups share one log, and blocks while that log is
  /// read. A host may have several, for example one per disk.
  ///
  /// Under autopilot, call it at every start, before [GroupBuilder#open]. Otherwise use
  /// [#resumeDirectory] after the first start, because this method cannot tell an emptied volume
  /// from a new one.
  ///
  /// @param path a directory that only this host uses; its parent must exist
  /// @param options the options of the shared log; its blocks are always aligned to 4096 bytes
  /// @param factory configures the directory's groups
  /// @return the directory, open until this host is closed; none of its groups is open yet
  /// @throws RaftException with [RaftException.Reason#NO_DIRECTORY] if the parent is missing; also
  ///   if the directory is in use, belongs to another node or cluster, or is corrupt
  public HostDirectory directory(Path path, StorageOptions options, GroupFactory factory)
      throws RaftException {
    requireParent(path);
    return openOrRebuild(path, options, () -> HostDirectory.open(this, path, options, factory));
  }

  /// Refuses a directory whose parent is missing. After a wrong mount path is rolled out, every
  /// host would otherwise start empty on a temporary disk.
  void requireParent(Path directory) throws RaftException {
    Path parent = directory.getParent();
    try {
      if (parent != null && !environment.disk().exists(parent)) {
        throw RaftException.of(
            new HostException(
                HostException.Reason.NO_DIRECTORY,
                parent
                    + " does not exist, and Bowline creates only the directory inside it. Check"
                    + " that the volume is mounted there; on a first start, create it"));
      }
    } catch (IOException e) {
      throw new RaftException(parent + " cannot be read: " + e.getMessage(), e);
    }
  }

  /// Opens a host directory that must already exist, and blocks while its log is read. If the path
  /// is wrong or the disk is not mounted, this method fails and writes nothing.
  ///
  /// @param path a directory that [#directory] created for this host
  /// @param options the options of its log
  /// @param factory describes its groups
  /// @return the directory, open until this host is closed; [HostDirectory#resumeAll] opens its
  ///   groups
  /// @throws RaftException with [RaftException.Reason#NO_DIRECTORY] if there is no host directory;
  ///   also if it is in use, belongs to another node or cluster, or is corrupt
  public HostDirectory resumeDirectory(Path path, StorageOptions options, GroupFactory factory)
      throws RaftException {
    return openOrRebuild(
        path,
        options,
        () -> {
          requireHostDirectory(path);
          return HostDirectory.open(this, path, options, factory);
        });
  }

  private HostDirectory openOrRebuild(
      Path path, StorageOptions options, DirectoryRebuilder.Opener<HostDirectory> opener)
      throws RaftException {
    try {
      nodes.requireOpen();
      HostDirectoryLayout layout =
          new HostDirectoryLayout(cluster, node, this::address, environment, path, options);
      return rebuilder.open(layout.target(), opener);
    } catch (HostException e) {
      throw RaftException.of(e);
    }
  }

  private void requireHostDirectory(Path path) throws HostException {
    try {
      if (!SharedLog.exists(environment().disk(), path)) {
        throw new HostException(
            HostException.Reason.NO_DIRECTORY,
            path
                + " holds no host directory. Check the path and that the disk is mounted;"
                + " on a first start, create it with RaftHost.directory");
      }
    } catch (StorageException e) {
      throw HostException.of(e);
    }
  }

  /// Brings this host back into all its groups after it has lost its disk. Call it on the emptied
  /// host, which must have its former node ID and address.
  ///
  /// The host asks its peers which groups list a replica that it no longer has. It creates a
  /// joining replica for each in a [HostDirectory], and has the leaders replace the lost ones,
  /// eight at a time. First open all host directories, and open each group that has its own
  /// directory with [GroupBuilder#join]. Each group needs a quorum without this host.
  ///
  /// The call does not block. It is safe to repeat, also after a restart, and changes nothing on a
  /// healthy host.
  ///
  /// @param peers the `host:port` of other hosts, by node ID. The remaining members of their groups
  ///   are found automatically, but a group whose other hosts are all unknown or down is missed
  /// @param timeout 1 ms to 365 days; replacements that have started may still finish afterwards
  /// @param progress called on the callback executor when the counts change; its exceptions are
  ///   logged
  /// @return a future that completes on the callback executor, never exceptionally
  /// @throws io.bowline.raft.model.ConfigException if an argument is invalid, or the transport does
  ///   not support host messages
  public CompletableFuture<HostReplacement> replaceLostReplicas(
      Map<NodeId, String> peers, Duration timeout, Consumer<HostReplacement> progress) {
    return replaceLostReplicas(peers, _ -> true, timeout, progress);
  }

  /// Like [#replaceLostReplicas(Map, Duration, Consumer)], but only for some groups.
  ///
  /// @param peers the `host:port` of other hosts, by node ID
  /// @param selection called once for each group, on a host thread; it must not block. If it
  ///   throws, the call ends as not done
  /// @param timeout 1 ms to 365 days
  /// @param progress called on the callback executor when the counts change
  /// @return the result for the selected groups; cancelling it starts no further replacements
  public CompletableFuture<HostReplacement> replaceLostReplicas(
      Map<NodeId, String> peers,
      Predicate<GroupId> selection,
      Duration timeout,
      Consumer<HostReplacement> progress) {
    return HostReplacementCall.start(
        node,
        environment,
        transport,
        services,
        storedReplicas(),
        peers,
        selection,
        timeout,
        progress);
  }

  /// Moves all leaderships to other hosts, and declines new ones until [#undrain]. The host keeps
  /// voting, replicating and serving follower reads. It still leads a group for as long as no other
  /// voter can.
  ///
  /// The drain covers groups that open later, and is not stored: a restarted host is not drained.
  /// To start drained, call this method before opening any group. The call does not block and is
  /// safe to repeat.
  ///
  /// @param timeout how long to wait, 1 ms to 365 days. The host stays drained and keeps trying
  ///   after the timeout, or after the future is cancelled
  /// @param progress called on the callback executor when the count of drained groups changes; its
  ///   exceptions are logged
  /// @return a future that completes on the callback executor, never exceptionally. It completes
  ///   early if the host is undrained or closed, or if 64 calls are waiting already
  /// @throws io.bowline.raft.model.ConfigException if an argument is invalid
  public CompletableFuture<HostDrain> drain(Duration timeout, Consumer<HostDrain> progress) {
    Problems problems = new Problems("drain");
    problems.within("timeout", timeout, Duration.ofMillis(1), Duration.ofDays(365));
    problems.given("progress", progress, "pass a listener, which may do nothing");
    problems.throwIfAny();
    HostCallbacks callbacks = services.callbacks("drain");
    CompletableFuture<HostDrain> call =
        drainer.drain(timeout.toNanos(), now -> callbacks.run(() -> progress.accept(now)));
    return callbacks.deliver(call, () -> call.cancel(false));
  }

  /// Lets this host lead again, also in groups where it declines after failing to replicate as
  /// leader. Leaderships return only through priorities, the balancer, transfers or elections. The
  /// groups are told in the background, about 300 per second. Safe to repeat.
  public void undrain() {
    drainer.undrain();
  }

  /// Returns whether a [#drain] is in effect.
  ///
  /// @return true from the call of `drain`, even if some leaderships have not moved yet
  public boolean isDrained() {
    return drainer.isDrained();
  }

  /// Returns whether this process should fail its liveness probe, because a node has halted for
  /// lack of memory or one of Bowline's threads has died. Thread-safe, and does not block.
  ///
  /// A failure that a restart would repeat does not count: a handler's exception, or a lack of
  /// memory before a node has applied the entries that its log held at startup.
  ///
  /// @return true if a restart is likely to cure this host
  public boolean needsRestart() {
    return liveness.needsRestart();
  }

  /// Pauses or resumes autopilot on all hosts, which learn of it from this one within about a
  /// second. A change that has started still finishes. The hosts remind each other of a pause, so
  /// it outlasts a rolling restart, but it is not stored. Safe to repeat.
  ///
  /// @param paused true to pause, false to resume
  /// @throws IllegalStateException if the host runs without autopilot
  public void setAutopilotPaused(boolean paused) {
    Autopilot autopilot = services.autopilot();
    if (autopilot == null) {
      throw new IllegalStateException("host " + node + " runs without autopilot");
    }
    autopilot.setPaused(paused);
  }

  /// Returns the address at which other nodes and clients reach this host.
  ///
  /// @return `host:port`
  public String address() {
    return transport.address();
  }

  /// Returns this host's node ID.
  ///
  /// @return the ID, unique within the cluster
  public NodeId node() {
    return node;
  }

  /// Returns the groups that are currently open on this host.
  ///
  /// @return a copy, sorted by group ID
  public Map<GroupId, RaftNode<?, ?>> groups() {
    return new TreeMap<>(groups);
  }

  /// For the admin API of a transport: returns the replicas that this host stores but does not have
  /// open, and its autopilot's root groups and zones.
  ///
  /// @return the current inventory; the call does not block
  public HostInventory inventory() {
    List<HostInventory.ClosedReplica> closed = new ArrayList<>();
    for (ReplicaDirectory directory : directories) {
      for (GroupId group : directory.closedGroups()) {
        closed.add(
            new HostInventory.ClosedReplica(
                group,
                Optional.ofNullable(directory.bootstrapId(group)),
                Optional.ofNullable(directory.openError(group))));
      }
    }
    List<GroupId> duplicates = storedReplicas().duplicateGroups();
    Map<GroupId, FoundingId> destroyed = storedReplicas().guard().justDestroyed();
    Autopilot autopilot = services.autopilot();
    if (autopilot == null) {
      return new HostInventory(closed, List.of(), Map.of(), duplicates, Set.of(), destroyed);
    }
    Map<NodeId, String> zones = new TreeMap<>();
    autopilot.list().hosts().forEach((id, host) -> zones.put(id, host.zone()));
    Set<NodeId> heard = new TreeSet<>(autopilot.reportingHosts().keySet());
    heard.add(node());
    return new HostInventory(closed, autopilot.rootGroups(), zones, duplicates, heard, destroyed);
  }

  /// Returns the progress and findings of the background verification of this host's files.
  ///
  /// @return the current status; the call does not block
  public ScrubStatus scrubStatus() {
    return scrubber.status();
  }

  private List<ScrubTarget> scrubTargets() {
    List<ScrubTarget> targets = new ArrayList<>();
    groups().values().forEach(group -> targets.add(group.runtime().repairer()));
    directories.forEach(directory -> targets.add(directory.scrubTarget()));
    return targets;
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

  NodeMetrics metricsOf(GroupId group, UserCodeGuard guard) {
    return metrics.forNode(group, guard);
  }

  /// Closes all groups, then the transport and the threads. Waits at most 10 s for all groups
  /// together, and logs those that have not closed by then. Closing the transport takes further
  /// time, up to 5 s for the gRPC transport. Idempotent.
  @Override
  public void close() {
    close(RaftNode.CLOSE_TIMEOUT);
  }

  /// Closes all groups concurrently, then the transport and the threads. Leaders first try to
  /// transfer their leadership.
  ///
  /// @param timeout the total time to wait for all groups and host directories; it does not cover
  ///   the transport
  /// @return true if every group closed in time, as defined by [RaftNode#close(Duration)], and
  ///   every host directory closed in time
  public boolean close(Duration timeout) {
    scrubber.stop();
    services.stop();
    drainer.stop();
    metrics.close();
    // A hung disk must not hold this thread. A simulated environment has no other.
    Executor closer =
        ownsEnvironment && !directories.stream().allMatch(ReplicaDirectory::isClosed)
            ? environment.executor(NodeEnvironment.Stage.MAINTENANCE)
            : Runnable::run;
    boolean all = nodes.close(timeout, () -> directories.forEach(ReplicaDirectory::close), closer);
    try {
      transport.close();
    } finally {
      if (ownsEnvironment) {
        environment.close();
      }
    }
    return all;
  }

  /// Configures and opens a [RaftHost]. Not thread-safe.
  public static final class Builder {
    static {
      EnvironmentInjector.register(
          (builder, nodeEnvironment) -> ((Builder) builder).environment(nodeEnvironment));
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
    private boolean balancingEnabled;
    private boolean isDatabaseVolumePersistent;
    private @Nullable AutopilotConfig autopilot;

    /// Null unless set. The default depends on [#autopilot].
    private @Nullable Boolean rebuilds;

    private Duration maxRebuildWait = Duration.ofMinutes(1);
    private long scrubBytesPerSecond = 4 << 20;
    private Duration scrubPause = Duration.ofSeconds(10);
    private Duration compareInterval = Duration.ofMinutes(1);

    private Builder() {}

    /// Sets the cluster ID. Required.
    ///
    /// @param id the same on all nodes; connections from other clusters are refused
    /// @return this builder
    public Builder cluster(ClusterId id) {
      cluster = id;
      return this;
    }

    /// Sets this host's node ID. Required.
    ///
    /// @param id unique within the cluster
    /// @return this builder
    public Builder node(NodeId id) {
      node = id;
      return this;
    }

    /// Sets the transport, which the host starts and closes. Required.
    ///
    /// @param hostTransport a transport that has not been started
    /// @return this builder
    public Builder transport(Transport hostTransport) {
      transport = hostTransport;
      return this;
    }

    /// Sets the receiver of metrics. By default none are reported.
    ///
    /// @param sink receives the metrics of every group on this host
    /// @return this builder
    public Builder metrics(RaftMetrics sink) {
      metrics = sink;
      return this;
    }

    /// Sets the tracer. By default commands are not traced.
    ///
    /// @param traces is notified as each traced command passes through a node of this host
    /// @return this builder
    public Builder tracer(Tracer traces) {
      tracer = traces;
      return this;
    }

    /// Sets the executor on which futures complete and listeners run. By default the host uses its
    /// own threads.
    ///
    /// A node's callbacks run one at a time and in order. They may call any non-blocking method of
    /// this library, and they should not block. If one does block for 50 to 100 ms, for example to
    /// wait for another outcome, the node runs its other callbacks concurrently on host threads,
    /// newest first, so that the awaited outcome or timeout is still delivered. At most 256
    /// callbacks per host can be blocked at once; beyond that, outcomes are delayed. Other groups
    /// and deadlines never wait for a callback. Exceptions from callbacks are logged and ignored.
    ///
    /// @param executor a sequential or concurrent executor. Its `execute` method must not block,
    ///   because the node's own threads call it. A rejected task is logged and run on a host
    ///   thread. `Runnable::run` is allowed if callbacks never block
    /// @return this builder
    public Builder callbackExecutor(Executor executor) {
      callbackExecutor = executor;
      return this;
    }

    /// Sets the file access layer. By default the host uses the real file system.
    ///
    /// @param files a wrapper or replacement for the file system
    /// @return this builder
    public Builder disk(Disk files) {
      disk = files;
      return this;
    }

    /// Limits the total size of the entries that are batched into one message to a peer. A single
    /// larger entry is still sent and accepted, regardless of this setting on either node.
    ///
    /// @param bytes 64 KiB to 64 MiB; by default 8 MiB
    /// @return this builder
    public Builder maxMessageBytes(int bytes) {
      maxMessageBytes = bytes;
      return this;
    }

    /// Sets when an idle group quiesces, that is, stops its heartbeats and timers until the next
    /// request. By default, groups in a [HostDirectory] quiesce after one election timeout and
    /// other groups never do. Has no effect unless the transport supports host messages, which
    /// hosts exchange outside of any group.
    ///
    /// @param idleTime how long a group must receive no requests before it quiesces; at most one
    ///   day; zero disables quiescence
    /// @return this builder
    public Builder quiesceAfter(Duration idleTime) {
      quiesceAfter = idleTime;
      return this;
    }

    /// Sets the total memory for caching recent log entries in the groups that can quiesce (pause
    /// while idle). The groups that are currently active share this budget, and each uses at most
    /// its [RaftConfig#tailCacheBytes].
    ///
    /// The pending proposals and reads of all groups have a separate budget of this size, but at
    /// least 128 MiB. Beyond half of it, groups above an equal share refuse calls as overloaded.
    ///
    /// @param bytes 0 to 16 GiB; by default 256 MiB
    /// @return this builder
    public Builder cacheBytes(long bytes) {
      cacheBytes = bytes;
      return this;
    }

    /// Limits the scrubber, which reads all of this host's files in the background and repairs
    /// corrupt ones from memory.
    ///
    /// @param bytes 64 KiB to 16 GiB; by default 4 MiB. With 0, files are verified and repaired
    ///   only after an ordinary read has failed
    /// @return this builder
    public Builder scrubBytesPerSecond(long bytes) {
      scrubBytesPerSecond = bytes;
      return this;
    }

    /// Sets how long the scrubber waits before each pass over this host's files.
    ///
    /// @param pause 1 ms to 30 days; by default 10 s
    /// @return this builder
    public Builder scrubPause(Duration pause) {
      scrubPause = pause;
      return this;
    }

    /// Sets how often each replica sends hashes of its recent replies to the other members, to
    /// detect diverged replicas. It sends them only while it applies commands, and more often just
    /// after it opens. Has no effect unless the transport supports host messages. See
    /// docs/operations/diverged.md.
    ///
    /// @param interval at most one minute, which is the default; zero disables the comparison, and
    ///   the daily one of a [ComparableState]
    /// @return this builder
    public Builder compareInterval(Duration interval) {
      compareInterval = interval;
      return this;
    }

    /// Declares that this host's databases survive whatever its logs survive, even on another
    /// mount. By default, a [SyncableState] on another mount than its log is copied into a full
    /// snapshot at each compaction, because that mount may be empty after a reboot.
    ///
    /// @param isPersistent true to skip those copies. If all members then lose their databases at
    ///   once, only a backup has the state
    /// @return this builder
    public Builder persistentDatabaseVolume(boolean isPersistent) {
      isDatabaseVolumePersistent = isPersistent;
      return this;
    }

    /// Enables leader balancing. The hosts that enable it transfer leaderships to each other, to
    /// even out the number and load of the groups that they lead. Requires a transport that
    /// supports host messages, which hosts exchange outside of any group.
    ///
    /// @return this builder
    public Builder balanceLeaders() {
      balancingEnabled = true;
      return this;
    }

    /// Enables autopilot for the groups that [GroupBuilder#open] opens, and for those of a
    /// [GroupFactory]. It also turns on [#rebuildFromPeers()] by default, and requires a transport
    /// that supports host messages.
    ///
    /// @param config the same on all hosts
    /// @return this builder
    public Builder autopilot(AutopilotConfig config) {
      autopilot = Objects.requireNonNull(config, "config");
      return this;
    }

    /// Turns [#rebuildFromPeers(Duration)] on or off.
    ///
    /// @param enabled by default true under autopilot, and otherwise false
    /// @return this builder
    public Builder rebuildFromPeers(boolean enabled) {
      rebuilds = enabled;
      return this;
    }

    void disableRebuildByDefault() {
      rebuilds = Objects.requireNonNullElse(rebuilds, false);
    }

    /// Returns how long an open waits for a rebuild, or null if rebuilding is off.
    private @Nullable Duration rebuildWait() {
      return Objects.requireNonNullElse(rebuilds, autopilot != null) ? maxRebuildWait : null;
    }

    /// Like [#rebuildFromPeers(Duration)], with a wait of one minute.
    ///
    /// @return this builder
    public Builder rebuildFromPeers() {
      return rebuildFromPeers(Duration.ofMinutes(1));
    }

    /// Lets this host rebuild a corrupt directory from its peers instead of refusing to open it.
    /// Off by default, except under autopilot. Enable it on every host; it requires a transport
    /// that supports host messages.
    ///
    /// If a [HostDirectory] or a [GroupBuilder#directory] fails a checksum twice, the call that
    /// opens it waits until each of its groups has a leader with a quorum of the other voters. It
    /// then sets the old files aside and opens empty replicas, which the leaders fill and make
    /// members. A [DurableState] is restored from the leader's snapshot. Groups of one or two
    /// voters and empty disks are never rebuilt. See docs/operations/damaged-log.md.
    ///
    /// A running replica also replaces the corrupt database of a [DurableState] by the leader's
    /// snapshot. So does a replica whose [StateMachineFactory] finds RocksDB corrupt, after the
    /// same wait. See docs/operations/damaged-database.md.
    ///
    /// @param maxWait how long the call blocks before it fails with
    ///   [RaftException.Reason#REBUILD_NOT_AGREED]; zero to one day. The host keeps asking for
    ///   another 30 s, so a caller that must not block can pass zero and retry
    /// @return this builder
    public Builder rebuildFromPeers(Duration maxWait) {
      maxRebuildWait = Objects.requireNonNull(maxWait, "maxWait");
      return rebuildFromPeers(true);
    }

    /// Replaces the threads, clock, disk and random numbers, for tests and simulation. The caller
    /// must close the environment.
    Builder environment(NodeEnvironment nodeEnvironment) {
      environment = nodeEnvironment;
      return this;
    }

    /// Opens the host and starts its transport.
    ///
    /// @return the host, with no groups open yet
    /// @throws io.bowline.raft.model.ConfigException if settings are missing or invalid; it lists
    ///   every problem
    /// @throws RaftException if the transport cannot start, for example because the port is in use
    public RaftHost open() throws RaftException {
      Problems problems = new Problems("RaftHost");
      problems.given("cluster", cluster, "set a cluster ID, the same on all nodes");
      problems.given("node", node, "set a node ID that is unique in the cluster");
      problems.given("transport", transport, "set a transport, such as GrpcTransport");
      problems.within("maxMessageBytes", maxMessageBytes, 64 << 10, 64 << 20);
      if (scrubBytesPerSecond != 0) {
        problems.within("scrubBytesPerSecond", scrubBytesPerSecond, 64 << 10, 16L << 30);
      }
      problems.within("scrubPause", scrubPause, Duration.ofMillis(1), Duration.ofDays(30));
      problems.within("compareInterval", compareInterval, Duration.ZERO, Duration.ofMinutes(1));
      Duration rebuildWait = rebuildWait();
      if (rebuildWait != null) {
        problems.within("rebuildFromPeers", rebuildWait, Duration.ZERO, Duration.ofDays(1));
      }
      problems.unless(
          (rebuildWait == null && autopilot == null)
              || transport == null
              || transport.supportsHostMessages(),
          "%s requires a transport that supports host messages, such as GrpcTransport",
          autopilot == null ? "rebuildFromPeers" : "autopilot");
      HostList hosts = autopilot == null ? null : autopilot.settings.check(problems);
      MultiGroupServices.check(
          problems, quiesceAfter, cacheBytes, balancingEnabled ? transport : null);
      problems.unless(
          environment == null || (callbackExecutor == null && disk == null),
          "environment=%s has its own executor and disk: do not also set "
              + "callbackExecutor or disk",
          environment);
      problems.throwIfAny();
      ClusterId clusterId = Objects.requireNonNull(cluster);
      NodeId self = Objects.requireNonNull(node);
      GuardedLogger.of(RaftHost.class)
          .withContext(self, null)
          .info("starting Bowline " + BuildVersion.TEXT);
      Transport hostTransport = Objects.requireNonNull(transport);
      NodeEnvironment nodeEnvironment = environment;
      boolean owns = nodeEnvironment == null;
      if (nodeEnvironment == null) {
        nodeEnvironment =
            NodeEnvironment.real(
                self.value(), callbackExecutor, disk == null ? new FileDisk() : disk);
      }
      RaftHost started = null;
      boolean opened = false;
      try {
        RaftHost host = new RaftHost(clusterId, self, hostTransport, nodeEnvironment, this);
        hostTransport.start(
            new LocalNode(clusterId, self, Membership.FEATURE_LEVEL, maxMessageBytes),
            new InboundRouter(
                self, host.nodes, host.services, hosts == null ? _ -> false : host::isStarting));
        started = host;
        if (balancingEnabled) {
          host.services.startBalancing();
        }
        host.scrubber.start();
        if (rebuildWait != null) {
          host.services.replacements.startAnnouncing();
        }
        if (autopilot != null && hosts != null) {
          host.services.startAutopilot(
              new Autopilot(
                  self,
                  autopilot.settings,
                  hosts,
                  nodeEnvironment,
                  hostTransport,
                  host.services,
                  host.services.replacements,
                  host.storedReplicas()));
        }
        opened = true;
        return host;
      } catch (IOException e) {
        throw new RaftException("the transport did not start: " + e.getMessage(), e);
      } finally {
        if (!opened && started != null) {
          started.close();
        } else if (!opened && owns) {
          nodeEnvironment.close();
        }
      }
    }
  }
}
