package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.ServiceStatus;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Reply;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Three nodes in virtual time, whose function may block. The simulator's own functions cannot.
///
/// Each attempt has a thread that takes turns with the simulation, so a run is deterministic.
final class WebhookCluster {
  static final CallTable<byte[], String> HOOKS = CallTable.of("hooks", Codec.bytes(), Codec.utf8());
  private static final Table<String, String> RESULTS =
      Table.of("results", KeyCodec.utf8(), Codec.utf8());

  /// Takes `PREFIX COUNT BYTES`, and starts the calls `PREFIX0`, `PREFIX1` and so on.
  private static final CommandType<String, Boolean> START =
      CommandType.of("start", Codec.utf8(), Codec.bool());

  static final CommandType<String, Boolean> END = CommandType.of("end", Codec.utf8(), Codec.bool());

  private static final RocksService SERVICE =
      RocksService.of(RESULTS)
          .command(
              START,
              (text, tx) -> {
                String[] words = text.split(" ", -1);
                for (int i = 0; i < Integer.parseInt(words[1]); i++) {
                  HOOKS.start(tx, words[0] + i, new byte[Integer.parseInt(words[2])]);
                }
                return true;
              })
          .command(END, (key, tx) -> HOOKS.end(tx, key))
          .calls(HOOKS, (_, result, tx) -> tx.put(RESULTS, result, ""));

  private static final ScopedValue<AttemptThread> CURRENT = ScopedValue.newInstance();

  final Simulation simulation;
  private final List<RaftNode<Command, Reply>> nodes = new ArrayList<>();
  private final List<RocksStateMachine<Command, Reply>> states = new ArrayList<>();

  WebhookCluster(long seed) {
    simulation = new Simulation(seed);
  }

  WebhookCluster open(CallPerformer<byte[], String> performer, int featureLevel) {
    var network = new SimulatedNetwork(simulation, NetworkSettings.faultFree(), 3);
    Membership members =
        Membership.parse(
                IntStream.range(0, 3)
                    .mapToObj(slot -> Names.id(slot) + "=" + Names.address(slot))
                    .collect(Collectors.joining(",")))
            .withFeatureLevel(featureLevel);
    for (int slot = 0; slot < 3; slot++) {
      var life = new ProcessLifetime(slot, 1);
      network.listen(Names.address(slot), slot);
      var host =
          RaftHost.builder()
              .cluster(Names.CLUSTER)
              .node(Names.id(slot))
              .transport(network.transport(life, Names.address(slot)));
      EnvironmentInjector.inject(host, environment(slot, life));
      states.add(SERVICE.inMemory());
      simulation.run(() -> {
        try {
          nodes.add(
              host.open()
                  .group(GroupId.of("hooks"), states.getLast())
                  .performing(performer)
                  .directory(Path.of("/data"))
                  .storageOptions(StorageOptions.defaults().withSegmentBytes(256 << 10))
                  .bootstrap(members));
        } catch (RaftException e) {
          throw new AssertionError(e);
        }
      });
    }
    await(() -> nodes.stream().anyMatch(RaftNode::isLeader));
    letPass(Duration.ofSeconds(2));
    return this;
  }

  private NodeEnvironment environment(int slot, ProcessLifetime life) {
    var random = simulation.random("host " + slot);
    var disk = SimulatedDisk.standalone(random).mount();
    var simulated =
        new SimulatedEnvironment(simulation, life, new SimulatedClock(0, 0), disk, random, 0, 0);
    return (NodeEnvironment)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {NodeEnvironment.class},
            (_, method, arguments) ->
                method.getName().equals("startBlocking")
                    ? (Runnable) new AttemptThread(slot, (Runnable) arguments[1])::interrupt
                    : method.invoke(simulated, arguments));
  }

  long millis() {
    return simulation.now() / 1_000_000;
  }

  void letPass(Duration time) {
    simulation.run(time);
  }

  /// Returns the milliseconds until the condition held.
  long await(BooleanSupplier condition) {
    long start = millis();
    while (!condition.getAsBoolean()) {
      assertThat(millis() - start).as("milliseconds of waiting").isLessThan(600_000);
      letPass(Duration.ofMillis(10));
    }
    return millis() - start;
  }

  private <T> T get(Supplier<CompletableFuture<T>> call) {
    List<CompletableFuture<T>> started = new ArrayList<>();
    simulation.run(() -> started.add(call.get()));
    await(started.getFirst()::isDone);
    return started.getFirst().join();
  }

  int leader() {
    await(() -> nodes.stream().anyMatch(RaftNode::isLeader));
    return IntStream.range(0, 3).filter(slot -> nodes.get(slot).isLeader()).findAny().orElseThrow();
  }

  void transferTo(int slot) {
    var leader = nodes.get(leader());
    var _ = get(() -> leader.admin().transfer(Names.id(slot)));
    await(nodes.get(slot)::isLeader);
    letPass(Duration.ofMillis(200));
  }

  void submit(CommandType<String, Boolean> type, String request) {
    var leader = nodes.get(leader());
    assertThat(get(() -> leader.propose(type, request)).orElseThrow()).isTrue();
  }

  void start(String prefix, int count, int bytes) {
    submit(START, prefix + " " + count + " " + bytes);
  }

  long pendingCount() {
    return states.get(leader()).inspect(HOOKS::pendingCount);
  }

  boolean hasEachPendingCallFailed() {
    return states
        .get(leader())
        .inspect(view -> HOOKS.pending(view).allMatch(call -> call.failedAttempts() > 0));
  }

  boolean hasResult(String result) {
    return states.get(leader()).inspect(view -> view.get(RESULTS, result).isPresent());
  }

  /// Returns the errors of the node's failing work, on one line.
  String errors(int slot) {
    return get(nodes.get(slot)::status).service().failures().stream()
        .map(ServiceStatus.Failure::lastError)
        .collect(Collectors.joining("; "));
  }

  /// For the function: returns the node on which it runs.
  static int currentSlot() {
    return CURRENT.get().slot;
  }

  /// For the function: blocks in virtual time.
  static void block(Duration time) throws InterruptedException {
    CURRENT.get().block(time, true);
  }

  /// For the function: blocks in virtual time, and ignores an interrupt.
  static void blockUninterruptibly(Duration time) throws InterruptedException {
    CURRENT.get().block(time, false);
  }

  private final class AttemptThread {
    private final int slot;
    private final Semaphore ownTurn = new Semaphore(0);
    private final Semaphore simulationsTurn = new Semaphore(0);

    /// Counts the wake-ups, so that only the first of a timer and an interrupt takes effect.
    private int turns;

    private boolean isInterruptible;
    private boolean isInterrupted;

    AttemptThread(int slot, Runnable task) {
      this.slot = slot;
      Thread.startVirtualThread(() -> {
        ownTurn.acquireUninterruptibly();
        try {
          ScopedValue.where(CURRENT, this).run(task);
        } finally {
          simulationsTurn.release();
        }
      });
      wakeAfter(Duration.ofMillis(1));
    }

    private void wakeAfter(Duration time) {
      int turn = turns;
      var _ =
          simulation.world(
              simulation.now() + time.toNanos(),
              slot,
              "attempt",
              () -> {
                if (turn == turns) {
                  turns++;
                  isInterruptible = false;
                  ownTurn.release();
                  simulationsTurn.acquireUninterruptibly();
                }
              });
    }

    void interrupt() {
      isInterrupted = true;
      if (isInterruptible) {
        wakeAfter(Duration.ZERO);
      }
    }

    void block(Duration time, boolean interruptibly) throws InterruptedException {
      isInterruptible = interruptibly;
      wakeAfter(interruptibly && isInterrupted ? Duration.ZERO : time);
      simulationsTurn.release();
      ownTurn.acquireUninterruptibly();
      if (interruptibly && isInterrupted) {
        throw new InterruptedException();
      }
    }
  }
}
