package io.bowline.raft.harness.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.DurableState;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.disk.DiskTiming;
import io.bowline.raft.testkit.disk.ProcessDisk;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Simulated hosts whose stored bytes a test can corrupt. Every group has a voter on every host.
/// Each state that a replica applies or restores is checked against the other replicas, so wrong
/// data fails the test at once.
final class DamageCluster {
  /// The group whose bytes [Machine#flip] corrupts.
  static final GroupId GROUP = GroupId.of("g0");

  static final String DEAD_COMMAND = "covered by a snapshot";
  static final String LIVE_COMMAND = "only in the log";
  static final StorageOptions OPTIONS = StorageOptions.defaults().withSegmentBytes(64 << 10);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  enum Layout {
    GROUP_DIRECTORY,
    HOST_DIRECTORY
  }

  final Simulation simulation;
  final SimulatedNetwork network;
  final Layout layout;
  final List<Machine> machines = new ArrayList<>();
  final Map<GroupId, ReferenceGroup> groups = new TreeMap<>();

  // These hooks apply to processes that start after they are set.
  Consumer<RaftHost.Builder> hostOptions = _ -> {};
  Consumer<GroupBuilder<String, Long>> groupOptions = _ -> {};
  UnaryOperator<NodeEnvironment> environmentWrapper = environment -> environment;
  UnaryOperator<Disk> diskWrapper = disk -> disk;
  UnaryOperator<Transport> transportWrapper = transport -> transport;
  UnaryOperator<Membership> initialMembers = members -> members;
  StorageOptions storageOptions = OPTIONS;
  BiFunction<ReferenceGroup, Integer, StateMachine<String, Long>> stateMachines =
      HashingStateMachine::new;

  /// The highest count that a write to each group has returned.
  private final Map<GroupId, Long> acknowledged = new TreeMap<>();

  /// Creates three stopped hosts with two groups.
  DamageCluster(long seed, Layout layout) {
    this(seed, layout, 3, 2);
  }

  DamageCluster(long seed, Layout layout, int hosts, int groupCount) {
    this.layout = layout;
    simulation = new Simulation(seed);
    network = new SimulatedNetwork(simulation, NetworkSettings.faultFree(), hosts + 1);
    List<Integer> slots = IntStream.range(0, hosts).boxed().toList();
    slots.forEach(slot -> machines.add(new Machine(slot)));
    for (int i = 0; i < groupCount; i++) {
      GroupId id = GroupId.of("g" + i);
      groups.put(id, new ReferenceGroup(simulation, id, slots));
    }
  }

  /// Bootstraps the groups, and writes until every host stores every [ByteKind].
  DamageCluster startAndFill() {
    machines.forEach(Machine::start);
    awaitHealthy();
    snapshotEverywhere();
    write(GROUP, DEAD_COMMAND);
    fillSegment();
    snapshotEverywhere();
    write(GROUP, LIVE_COMMAND);
    fillSegment();
    awaitHealthy();
    return this;
  }

  private void fillSegment() {
    for (int i = 0; i < 6; i++) {
      write(GROUP, "x".repeat(15_000));
    }
  }

  private void snapshotEverywhere() {
    simulation.run(Duration.ofMillis(500));
    machines.forEach(machine -> get(() -> machine.node(GROUP).snapshot()));
  }

  /// Commits a command, and checks that the group has lost no earlier write.
  void write(GroupId group, String command) {
    await(
        "a write to " + group + " commits",
        () -> {
          RaftNode<String, Long> leader = leader(group).node(group);
          if (!(get(() -> leader.propose(command)) instanceof Outcome.Committed<Long> done)) {
            return false;
          }
          assertThat(done.reply()).isGreaterThan(acknowledged(group));
          acknowledged.put(group, done.reply());
          return true;
        });
  }

  /// Opens a client of [#GROUP] with default settings, in the slot after the hosts.
  RaftClient<String, Long> openClient() {
    return openClient(GROUP, machines.stream().map(one -> Names.address(one.slot)).toList());
  }

  RaftClient<String, Long> openClient(GroupId group, List<String> addresses) {
    ProcessLifetime life = new ProcessLifetime(machines.size(), 1);
    Prng random = simulation.random("client");
    Disk disk = SimulatedDisk.standalone(random).mount();
    return RaftClient.builder()
        .group(group)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .addresses(addresses)
        .transport(network.clientTransport(life))
        .environment(
            new SimulatedEnvironment(simulation, life, new SimulatedClock(0, 0), disk, random, 0, 0)
                .forClient())
        .open();
  }

  long acknowledged(GroupId group) {
    return acknowledged.getOrDefault(group, 0L);
  }

  /// Waits for the group to have a leader.
  Machine leader(GroupId group) {
    Predicate<Machine> leads = machine -> machine.runs(group) && machine.node(group).isLeader();
    await(group + " has a leader", () -> machines.stream().anyMatch(leads));
    return machines.stream().filter(leads).findFirst().orElseThrow();
  }

  /// Writes to every group, and waits until each host has a voter that has applied the write.
  void awaitHealthy() {
    for (GroupId group : groups.keySet()) {
      write(group, "probe " + acknowledged(group));
      RaftNode<String, Long> leader = leader(group).node(group);
      long index = get(leader::status).commitIndex();
      for (Machine machine : machines) {
        await(machine.id + " is a voter of " + group, () -> machine.isVoterAt(group, index));
      }
    }
  }

  void await(String what, BooleanSupplier condition) {
    long deadline = simulation.now() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      if (simulation.now() > deadline) {
        throw new AssertionError("timed out waiting until " + what + ": " + machines);
      }
      simulation.run(Duration.ofMillis(20));
    }
  }

  /// Makes an asynchronous call, and runs the simulation until it completes.
  <T> T get(Supplier<CompletableFuture<T>> call) {
    List<CompletableFuture<T>> result = new ArrayList<>();
    simulation.run(() -> result.add(call.get()));
    await("a call completes", result.getFirst()::isDone);
    return result.getFirst().join();
  }

  Path directory(GroupId group) {
    return Path.of("/data", layout == Layout.HOST_DIRECTORY ? "host" : group.value());
  }

  /// A test's database outlives a killed process, whose node never closes. Each node therefore gets
  /// an object of its own, as a new process would.
  @SuppressWarnings("unchecked") // the proxy has all interfaces of the machine
  private static StateMachine<String, Long> reopened(StateMachine<String, Long> machine) {
    if (!(machine instanceof DurableState)) {
      return machine;
    }
    return (StateMachine<String, Long>)
        Proxy.newProxyInstance(
            machine.getClass().getClassLoader(),
            Stream.<Class<?>>iterate(machine.getClass(), Objects::nonNull, Class::getSuperclass)
                .flatMap(type -> Stream.of(type.getInterfaces()))
                .distinct()
                .toArray(Class<?>[]::new),
            (_, method, arguments) -> {
              try {
                return method.invoke(machine, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /// A disk and the process that uses it.
  final class Machine {
    final int slot;
    final NodeId id;
    final SimulatedDisk disk;
    final DiskTiming timing;

    /// Why the latest attempt to open the directories failed, or null if it succeeded.
    @Nullable RaftException refusal;

    private final Map<GroupId, NodeStatus> lastStatus = new TreeMap<>();
    private @Nullable ProcessLifetime life;
    private @Nullable ProcessDisk files;
    private @Nullable RaftHost host;
    private @Nullable HostDirectory hostDirectory;
    private int boots;
    private String address;

    private Machine(int slot) {
      this.slot = slot;
      id = Names.id(slot);
      timing = new DiskTiming(simulation.random("timing " + slot), 500_000);
      disk =
          new SimulatedDisk(
              simulation.random("disk " + slot), timing.fsyncScheduler(simulation, slot));
      address = Names.address(slot);
      network.listen(address, slot);
    }

    /// Stops the process, and takes over an address for the next one.
    void moveTo(String newAddress) {
      crash();
      address = newAddress;
      network.listen(address, slot);
    }

    /// Starts a process and opens its groups.
    void start() {
      boot();
      open();
    }

    /// Starts a process that has opened no directory yet.
    void boot() {
      crash();
      life = new ProcessLifetime(slot, ++boots);
      files = disk.mount();
      RaftHost.Builder builder =
          RaftHost.builder()
              .cluster(Names.CLUSTER)
              .node(id)
              .transport(transportWrapper.apply(network.transport(life, address)));
      EnvironmentInjector.inject(
          builder,
          environmentWrapper.apply(
              new SimulatedEnvironment(
                  simulation,
                  life,
                  new SimulatedClock(0, 0),
                  diskWrapper.apply(files),
                  simulation.random("host " + slot + " boot " + boots),
                  0,
                  0)));
      hostOptions.accept(builder);
      attempt(() -> host = builder.open());
    }

    /// Opens the groups that are not open yet. The first process bootstraps them.
    void open() {
      refusal = null;
      if (layout == Layout.HOST_DIRECTORY && hostDirectory == null) {
        attempt(() ->
            hostDirectory =
                boots == 1
                    ? host().directory(directory(GROUP), storageOptions, this::describe)
                    : host().resumeDirectory(directory(GROUP), storageOptions, this::describe));
      }
      for (ReferenceGroup group : groups.values()) {
        if (isUp()
            && !runs(group.id)
            && (layout == Layout.GROUP_DIRECTORY || hostDirectory != null)) {
          GroupBuilder<String, Long> builder = builder(group.id);
          attempt(
              boots == 1
                  ? () -> builder.bootstrap(initialMembers.apply(group.initial()))
                  : builder::resume);
        }
      }
    }

    /// Starts a process on an empty disk, with a replica that waits to be added to the group.
    void join(GroupId group) {
      boot();
      if (layout == Layout.HOST_DIRECTORY) {
        attempt(() ->
            hostDirectory = host().directory(directory(group), storageOptions, this::describe));
      }
      attempt(() -> builder(group).join());
    }

    GroupBuilder<String, Long> builder(GroupId group) {
      return layout == Layout.HOST_DIRECTORY
          ? describe(host(), group).storage(hostDirectory().place(group))
          : describe(host(), group).directory(directory(group)).storageOptions(storageOptions);
    }

    GroupBuilder<String, Long> describe(RaftHost on, GroupId group) {
      GroupBuilder<String, Long> builder =
          on.group(
                  group,
                  reopened(stateMachines.apply(Objects.requireNonNull(groups.get(group)), slot)))
              .commands(Codec.utf8())
              .replies(Codec.int64());
      groupOptions.accept(builder);
      return builder;
    }

    /// Runs a blocking call in the process, and stores its exception in [#refusal].
    void attempt(HostCall call) {
      simulation.run(() -> {
        try {
          call.run();
        } catch (RaftException e) {
          refusal = e;
        }
      });
    }

    void crash() {
      if (life != null) {
        life.end();
        files().die();
        network.crashed(life);
        disk.processCrash();
        life = null;
        host = null;
        hostDirectory = null;
      }
    }

    /// Flips one bit of the given kind, whether or not the process runs. Returns its locations.
    List<ByteKind.Location> flip(ByteKind kind) {
      Path snapshots = directory(GROUP).resolve("snapshots");
      if (layout == Layout.HOST_DIRECTORY) {
        snapshots = snapshots.resolve(incarnation(GROUP).toString());
      }
      List<ByteKind.Location> locations = kind.locate(disk, layout, directory(GROUP), snapshots);
      assertThat(locations).isNotEmpty();
      for (ByteKind.Location at : locations) {
        Objects.requireNonNull(disk.fileAt(at.file())).damage(at.offset(), new byte[] {4}, true);
      }
      return locations;
    }

    /// Returns the replica's incarnation as of the last [DamageCluster#awaitHealthy].
    Incarnation incarnation(GroupId group) {
      return Objects.requireNonNull(lastStatus.get(group)).incarnation();
    }

    private boolean isVoterAt(GroupId group, long index) {
      if (!runs(group)) {
        return false;
      }
      NodeStatus status = get(node(group)::status);
      lastStatus.put(group, status);
      Member self = status.membership().member(new Peer(id, status.incarnation()));
      return status.haltedBecause() == null
          && status.lastApplied() >= index
          && status.membership().members().size() == machines.size()
          && self != null
          && self.role() == Member.Role.VOTER;
    }

    boolean isUp() {
      return host != null;
    }

    boolean runs(GroupId group) {
      return host != null && host.groups().containsKey(group);
    }

    @SuppressWarnings("unchecked") // describe() builds every group with these types
    RaftNode<String, Long> node(GroupId group) {
      return (RaftNode<String, Long>) Objects.requireNonNull(host().groups().get(group));
    }

    RaftHost host() {
      return Objects.requireNonNull(host);
    }

    HostDirectory hostDirectory() {
      return Objects.requireNonNull(hostDirectory);
    }

    ProcessDisk files() {
      return Objects.requireNonNull(files);
    }

    @Override
    public String toString() {
      List<String> replicas =
          lastStatus.values().stream()
              .map(
                  status -> "applied=" + status.lastApplied() + " halted=" + status.haltedBecause())
              .toList();
      return id + " " + (refusal == null ? replicas : refusal.getMessage());
    }
  }

  interface HostCall {
    void run() throws RaftException;
  }
}
