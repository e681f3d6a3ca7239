package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.apply.CountingApplier;
import io.bowline.raft.runtime.database.SyncLimiter;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.observe.NodeEventListener;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.RecordedMetrics;
import io.bowline.raft.runtime.request.PendingRequestBudget;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.request.Query;
import io.bowline.raft.runtime.state.UnstoredBudget;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Runs a single node in a [ManualEnvironment] and records its events, metrics and outcomes.
public final class ManuallySteppedNode {
  static final long SNAPSHOT_LOG_BYTES = 80_000;
  public static final long SNAPSHOT_BYTES_PER_SECOND = 4 << 20;
  public static final long MAX_PINNED_BYTES = 500_000;
  public static final RuntimeConfig CONFIG =
      new RuntimeConfig(
          5_000,
          100,
          1 << 20,
          5_000,
          64 << 20,
          5_000,
          10 * SECOND,
          1 << 20,
          1 << 20,
          SNAPSHOT_LOG_BYTES,
          SNAPSHOT_BYTES_PER_SECOND,
          MAX_PINNED_BYTES,
          0,
          SnapshotCompression.NONE,
          100 * MILLI);

  public final ManualEnvironment environment;
  public final CountingApplier machine;
  public final RecordedMetrics metrics = new RecordedMetrics();

  /// Listener events and transport calls, in order.
  public final List<String> events = new ArrayList<>();

  /// The outcomes of proposals and reads, in completion order.
  public final List<Object> outcomes = new ArrayList<>();

  public final NodeSetup setup;
  public final NodeRuntime runtime;

  /// The peer addresses last given to the transport.
  public Map<NodeId, List<String>> dialled = Map.of();

  /// Opens or creates the data directory on the environment's disk, without starting the node.
  public ManuallySteppedNode(ManualEnvironment environment) throws StorageException {
    this(environment, new CountingApplier());
  }

  /// Creates a sole voter with the given state machine.
  public ManuallySteppedNode(ManualEnvironment environment, CountingApplier machine)
      throws StorageException {
    this(environment, Membership.of(Member.voter(StorageFixture.NODE, "n1:1")), machine, true);
  }

  /// Creates a node with the given initial members. The other members never connect.
  ManuallySteppedNode(ManualEnvironment environment, Membership list) throws StorageException {
    this(environment, list, new CountingApplier(), true);
  }

  private ManuallySteppedNode(
      ManualEnvironment environment, Membership list, CountingApplier machine, boolean reportsSizes)
      throws StorageException {
    this.environment = environment;
    this.machine = machine;
    SegmentedStorage place = StorageFixture.on(environment.disk, StorageFixture.SMALL);

    RandomGenerator random = environment.random("storage");
    RaftStorage storage =
        place.exists()
            ? place.resume(
                StorageFixture.CLUSTER, StorageFixture.GROUP, StorageFixture.NODE, random)
            : place.bootstrap(
                StorageFixture.CLUSTER, StorageFixture.GROUP, StorageFixture.NODE, list, random);
    CoreConfig core =
        new CoreConfig(
            StorageFixture.NODE,
            storage.identity().incarnation(),
            100 * MILLI,
            SECOND,
            1 << 20,
            16,
            1 << 18,
            64 << 20,
            5_000,
            true,
            true,
            0,
            false,
            1);
    GuardedEnvironment guarded =
        new GuardedEnvironment(environment, StorageFixture.GROUP, StorageFixture.NODE);
    this.setup =
        new NodeSetup(
            StorageFixture.GROUP,
            core,
            CONFIG,
            reportsSizes ? storage : withoutSizes(storage),
            guarded,
            new NodeMetrics(metrics, guarded.guard()),
            new NodeSetup.Application(machine, new RecordingListener(), 1),
            new NodeSetup.Startup(NodeSetup.BootstrapMode.AT_ONCE, null, 0, false),
            new NodeSetup.Host(
                new DisconnectedTransport(),
                null,
                false,
                new ReceiveBudget(1 << 20),
                new PendingRequestBudget(1 << 20),
                new UnstoredBudget(),
                new HostLoad(new HashSet<>(), new AtomicLong()),
                new SyncLimiter(environment),
                null));
    this.runtime = new NodeRuntime(setup);
  }

  private static RaftStorage withoutSizes(RaftStorage storage) {
    return (RaftStorage)
        Proxy.newProxyInstance(
            RaftStorage.class.getClassLoader(),
            new Class<?>[] {RaftStorage.class},
            (_, method, arguments) -> {
              try {
                return method.getName().equals("bytesFrom")
                    ? Long.valueOf(0)
                    : method.invoke(storage, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /// Like [#startLeader], but only the entries' own bytes count towards a snapshot.
  public static ManuallySteppedNode startLeaderWithoutPadding(ManualEnvironment environment)
      throws StorageException {
    Membership alone = Membership.of(Member.voter(StorageFixture.NODE, "n1:1"));
    return lead(new ManuallySteppedNode(environment, alone, new CountingApplier(), false));
  }

  /// Starts a node and runs it until it is the leader and has applied its first entry.
  public static ManuallySteppedNode startLeader(ManualEnvironment environment)
      throws StorageException {
    return lead(new ManuallySteppedNode(environment));
  }

  private static ManuallySteppedNode lead(ManuallySteppedNode node) {
    node.runtime.start();
    node.environment.advance(MILLI);
    assertThat(node.runtime.view().role()).isEqualTo(NodeRole.LEADER);
    return node;
  }

  /// Tells the node that the membership entry at this index has removed it.
  public void reportRemoval(long index) {
    runtime.parts.lifecycle.onRemoved(index);
  }

  /// Queues a command of this size with a five-second timeout, without running any stage.
  void offer(int bytes) {
    Proposal proposal =
        new Proposal(
            EntryType.COMMAND,
            null,
            Payload.of(new byte[bytes]),
            environment.nanoTime() + 5 * SECOND,
            null) {
          @Override
          protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {
            outcomes.add("committed " + index);
          }

          @Override
          protected void refused(Refusal refusal) {
            outcomes.add(refusal);
          }

          @Override
          protected void unknown(String reason) {
            outcomes.add("unknown: " + reason);
          }
        };
    recordRefusal(runtime.propose(List.of(proposal), false));
  }

  public void propose(int bytes) {
    offer(bytes);
    environment.run();
  }

  /// Queues a read with a five-second timeout, without running any stage.
  void offerRead() {
    recordRefusal(runtime.read(List.of(query()), false));
  }

  Query query() {
    return new Query(ReadMode.linearizable(), 0, environment.nanoTime() + 5 * SECOND, null) {
      @Override
      protected Answer run(long lastApplied) {
        return new Answer(() -> outcomes.add("read " + lastApplied), 0);
      }

      @Override
      protected void refused(Refusal refusal) {
        outcomes.add(refusal);
      }
    };
  }

  private void recordRefusal(@Nullable Refusal refusal) {
    if (refusal != null) {
      outcomes.add(refusal);
    }
  }

  public SnapshotOutcome snapshot() {
    List<SnapshotOutcome> results = new ArrayList<>();
    runtime.snapshot(results::add);
    environment.run();
    assertThat(results).hasSize(1);
    return results.getFirst();
  }

  public void close() {
    CompletableFuture<?> closed = runtime.close(0);
    environment.advance(SECOND);
    assertThat(closed).isCompleted();
  }

  private final class RecordingListener implements NodeEventListener {
    @Override
    public void roleChanged(NodeRole role, long term, @Nullable NodeId leader) {
      events.add(role + " " + term);
    }

    @Override
    public void membershipChanged(Membership membership) {
      events.add("members " + membership.members().size());
    }

    @Override
    public void removed(long index) {
      events.add("removed " + index);
    }

    @Override
    public void serving(boolean serving) {
      events.add("serving " + serving);
    }

    @Override
    public void snapshotTaken(long index, long bytes) {
      events.add("taken " + index);
    }

    @Override
    public void stateRestored(long index) {
      events.add("restored " + index);
    }

    @Override
    public void halted(String reason, @Nullable Throwable cause) {
      events.add("halted");
    }
  }

  private final class DisconnectedTransport implements Transport {
    @Override
    public void start(LocalNode local, TransportHandler handler) {}

    @Override
    public void openGroup(GroupId group) {
      events.add("group opened");
    }

    @Override
    public void closeGroup(GroupId group) {
      events.add("group closed");
    }

    @Override
    public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
      dialled = addresses;
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      return false;
    }

    @Override
    public void reset(GroupId group, Peer peer, String reason) {
      events.add("reset " + peer.id());
    }

    @Override
    public void health(GroupId group, boolean serving) {
      events.add("health " + serving);
    }

    @Override
    public String address() {
      return "n1:1";
    }

    @Override
    public void close() {}
  }
}
