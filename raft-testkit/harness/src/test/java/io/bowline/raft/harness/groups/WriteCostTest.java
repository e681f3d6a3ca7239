package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftNode;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Counts the work of three simulated hosts for one write at a time.
class WriteCostTest {
  private static final int WRITES = 400;
  private static final Duration STEP = Duration.ofNanos(100_000);
  private static final Duration HEARTBEAT = RaftConfig.defaults().heartbeatInterval();

  /// A watch that waits until the count reaches the requested value.
  private static final QueryType<Long, Long> COUNT =
      QueryType.of("count", Codec.int64(), Codec.int64())
          .waitingOn(_ -> "count", (wanted, count) -> count >= wanted);

  private static final class Counter implements QueryableStateMachine<String, Long> {
    long count;
    int batches;
    long largestBatch;
    long nanosPerCommand;

    /// The time spent in `apply`, which the test adds to the clocks.
    long busyNanos;

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      long before = count;
      while (batch.next()) {
        batch.signal("count");
        batch.reply(++count);
        busyNanos += nanosPerCommand;
      }
      batches++;
      largestBatch = Math.max(largestBatch, count - before);
    }

    @Override
    public Long query(String any) {
      return count;
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(COUNT.handledBy(_ -> count));
    }
  }

  /// Tasks by stage, timers, and messages by type, for all hosts together.
  private final Map<String, Integer> counts = new TreeMap<>();

  private final Map<Integer, Counter> counters = new TreeMap<>();
  private DamageCluster cluster;
  private Machine leader;
  private Machine follower;
  private boolean networkIsDown;

  private void start(Layout layout, RaftConfig config) {
    cluster = new DamageCluster(1, layout, 3, 1);
    cluster.storageOptions = StorageOptions.defaults();
    cluster.environmentWrapper = this::counting;
    cluster.transportWrapper = this::counting;
    cluster.groupOptions = group -> group.config(config);
    cluster.stateMachines = (_, slot) -> counters.computeIfAbsent(slot, _ -> new Counter());
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    leader = cluster.leader(GROUP);
    follower = cluster.machines.get((leader.slot + 1) % 3);
    write(50, "warm-up");
    counts.clear();
    counters.values().forEach(counter -> counter.batches = 0);
  }

  private void start() {
    start(Layout.GROUP_DIRECTORY, RaftConfig.defaults());
  }

  private NodeEnvironment counting(NodeEnvironment delegate) {
    return proxy(
        NodeEnvironment.class,
        (_, method, args) -> {
          Object result = method.invoke(delegate, args);
          if (method.getName().equals("schedule")) {
            counts.merge("timers", 1, Integer::sum);
          } else if (method.getName().equals("nanoTime") && follower != null) {
            return (long) result + counter(follower).busyNanos;
          } else if (method.getName().equals("executor")) {
            return (Executor)
                task -> {
                  counts.merge(args[0].toString(), 1, Integer::sum);
                  ((Executor) result).execute(task);
                };
          }
          // Inline iterations would bypass the count.
          return method.getName().equals("allowsInlineExecution") ? false : result;
        });
  }

  private Transport counting(Transport delegate) {
    return proxy(
        Transport.class,
        (_, method, args) -> {
          if (method.getName().equals("send") && args[2] instanceof Message message) {
            counts.merge(message.getClass().getSimpleName(), 1, Integer::sum);
            if (networkIsDown) {
              return true;
            }
          }
          return method.invoke(delegate, args);
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private void write(int times, String command) {
    RaftNode<String, Long> node = leader.node(GROUP);
    for (int i = 0; i < times; i++) {
      List<CompletableFuture<Outcome<Long>>> call = new ArrayList<>();
      cluster.simulation.run(() -> call.add(node.propose(command)));
      while (!call.getFirst().isDone()) {
        cluster.simulation.run(STEP);
      }
      assertThat(call.getFirst().join()).isInstanceOf(Outcome.Committed.class);
    }
  }

  private void writeUntilFollowerHasBacklog() {
    for (int i = 0; i < WRITES && backlog() < 10; i++) {
      write(1, "x");
    }
    assertThat(backlog()).isGreaterThanOrEqualTo(10);
  }

  private long backlog() {
    return counter(leader).count - counter(follower).count;
  }

  private Counter counter(Machine machine) {
    return counters.get(machine.slot);
  }

  private double perWrite(Object kind) {
    return (double) counts.getOrDefault(kind.toString(), 0) / WRITES;
  }

  /// No feature that the group does not use may add a task, timer or message to each write.
  @ParameterizedTest
  @EnumSource
  void loneWriteTakesOnlyTheWorkOfReplication(Layout layout) {
    start(layout, RaftConfig.defaults());

    write(WRITES, "x");

    assertThat(perWrite("AppendEntries")).isEqualTo(2);
    assertThat(perWrite("AppendReply")).isBetween(1.95, 2.05);
    assertThat(perWrite(Stage.RAFT)).isBetween(6.0, 8.3);
    assertThat(perWrite(Stage.LOG)).isBetween(2.9, layout == Layout.HOST_DIRECTORY ? 6.3 : 3.1);
    assertThat(perWrite(Stage.APPLY)).isBetween(1.0, 1.35);
    assertThat(perWrite(Stage.CALLBACK)).isEqualTo(1);
    List<String> expected =
        List.of("AppendEntries", "AppendReply", "RAFT", "LOG", "APPLY", "CALLBACK");
    counts.keySet().stream()
        .filter(kind -> !expected.contains(kind))
        .forEach(kind -> assertThat(perWrite(kind)).as(kind).isLessThan(0.12));
  }

  @Test
  void followerAppliesTheLastWriteWithinOneHeartbeat() {
    start();
    writeUntilFollowerHasBacklog();

    cluster.simulation.run(HEARTBEAT);

    assertThat(backlog()).isZero();
  }

  @Test
  void followerAppliesItsBacklogWhenTheLeaderFallsSilent() {
    start();
    writeUntilFollowerHasBacklog();

    networkIsDown = true;
    cluster.simulation.run(RaftConfig.defaults().electionTimeout());

    assertThat(backlog()).as("only the last commit was never announced").isEqualTo(1);
  }

  @Test
  void followerThatServesReadsAppliesEveryRound() {
    start();
    writeUntilFollowerHasBacklog();
    long written = counter(leader).count;

    assertThat(cluster.get(() -> follower.node(GROUP).read("", ReadMode.anyMember())))
        .isInstanceOfSatisfying(
            Outcome.Committed.class, done -> assertThat(done.reply()).isEqualTo(written));
    write(WRITES, "x");

    assertThat(counter(follower).batches).isGreaterThan(WRITES * 9 / 10);
  }

  @Test
  void followerWithAnOldWatchAppliesAtOnce() {
    start();
    long wanted = counter(leader).count + 20;
    List<CompletableFuture<Outcome<Long>>> watch = new ArrayList<>();
    cluster.simulation.run(
        () -> watch.add(follower.node(GROUP).await(COUNT, wanted, Duration.ofMinutes(5))));
    cluster.simulation.run(Duration.ofSeconds(70));
    counter(follower).largestBatch = 0;

    write(23, "x");

    assertThat(watch.getFirst()).isDone();
    assertThat(counter(follower).largestBatch).isLessThanOrEqualTo(2);
  }

  @Test
  void statusRequestEndsTheBatch() {
    start();
    writeUntilFollowerHasBacklog();

    List<CompletableFuture<?>> status = new ArrayList<>();
    cluster.simulation.run(() -> status.add(follower.node(GROUP).status()));
    cluster.simulation.run(STEP);

    assertThat(status.getFirst()).isDone();
    assertThat(backlog()).isLessThanOrEqualTo(2);
  }

  @Test
  void backlogOfLargeCommandsStaysSmall() {
    start();
    cluster.simulation.run(HEARTBEAT);
    counter(follower).largestBatch = 0;

    write(60, "x".repeat(64 << 10));

    assertThat(counter(follower).largestBatch).isBetween(2L, 5L);
  }

  @Test
  void backlogOfASlowStateMachineStaysSmall() {
    start();
    counter(follower).nanosPerCommand = 500_000;
    write(WRITES, "x");
    counter(follower).largestBatch = 0;

    write(100, "x");

    assertThat(counter(follower).largestBatch).isBetween(2L, 8L);
  }
}
