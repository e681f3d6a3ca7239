package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.ComparableState;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftNode;
import io.bowline.raft.ServiceStatus;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.harness.ledger.SimulatedDatabase;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.testkit.service.Replica;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.IntToLongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests, on simulated hosts, when replicas compare their states unasked, and what that costs.
class AutomaticComparisonTest {
  private static final int DAY_SECONDS = 86_400;

  /// Makes a day of heartbeats cheap.
  private static final RaftConfig SLOW_TIMERS =
      RaftConfig.builder()
          .heartbeatInterval(Duration.ofMinutes(1))
          .electionTimeout(Duration.ofMinutes(5))
          .build();

  enum State {
    LIVE,
    DECLARED_COPY,
    DATABASE
  }

  private final Map<List<Object>, Counter> counters = new HashMap<>();
  private final int[] captures = new int[3];
  private final int[] openCopies = new int[3];
  private int maxOpenCopies;
  private DamageCluster cluster;

  /// How long each scan in the background takes.
  private int scanSeconds;

  /// How many writes of 100 ms each a live view makes before its content.
  private int slowWrites;

  /// The time that each host has spent on those writes. It is added to the clocks of all hosts.
  private final long[] pausedMillis = new long[3];

  private IntToLongFunction replyError = _ -> 0;

  private final class Counter implements Replica<String, Long>, Snapshottable, ComparableState {
    final State state;
    final int slot;
    long count;
    long capturedCount;

    /// Stored, but in no reply.
    long row;

    Counter(State state, GroupId group, int slot) {
      this.state = state;
      this.slot = slot;
      counters.put(List.of(group, slot), this);
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(++count + replyError.applyAsLong(slot));
      }
    }

    @Override
    public Long query(String query) {
      return count;
    }

    @Override
    public StateSnapshot snapshot() {
      return out -> {
        for (int i = 0; i < slowWrites; i++) {
          pausedMillis[slot] += 100;
          out.write(0);
        }
        write(out, count, row);
      };
    }

    private static void write(OutputStream out, long count, long row) throws IOException {
      new DataOutputStream(out).writeLong(count);
      new DataOutputStream(out).writeLong(row);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      count = new DataInputStream(in).readLong();
      row = new DataInputStream(in).readLong();
    }

    @Override
    public StateSnapshot canonicalForm() {
      captures[slot]++;
      capturedCount = count;
      if (state != State.DECLARED_COPY) {
        return snapshot();
      }
      long[] copy = {count, row};
      maxOpenCopies = Math.max(maxOpenCopies, ++openCopies[slot]);
      return StateSnapshot.isolated(
          new StateSnapshot() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
              write(out, copy[0], copy[1]);
            }

            @Override
            public void close() {
              openCopies[slot]--;
            }
          });
    }

    @Override
    public int canonicalVersion() {
      return 1;
    }
  }

  private void start(State state, int groups, RaftConfig config) {
    cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, groups);
    cluster.hostOptions = builder -> builder.scrubBytesPerSecond(0);
    cluster.groupOptions = builder -> builder.config(config);
    cluster.stateMachines =
        (group, slot) ->
            state == State.DATABASE
                ? new SimulatedDatabase<>(() -> new Counter(state, group.id, slot))
                    .recoverAfterCrash()
                : new Counter(state, group.id, slot);
    cluster.environmentWrapper = this::withSlowScans;
    cluster.machines.forEach(Machine::start);
    run((int) config.electionTimeout().multipliedBy(3).toSeconds());
    writeToAllGroups();
    run((int) config.electionTimeout().toSeconds());
    assertThat(counters.values()).allMatch(counter -> counter.count == 1);
  }

  private NodeEnvironment withSlowScans(NodeEnvironment real) {
    Executor slow =
        task -> {
          long end = real.nanoTime() + Duration.ofSeconds(scanSeconds).toNanos();
          var _ = real.schedule(end, () -> real.executor(Stage.STATE).execute(task));
        };
    return (NodeEnvironment)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {NodeEnvironment.class},
            (_, method, arguments) -> {
              if (method.getName().equals("nanoTime")) {
                return real.nanoTime() + LongStream.of(pausedMillis).sum() * 1_000_000;
              }
              return method.getReturnType() == Executor.class
                      && arguments != null
                      && arguments[0] == Stage.STATE
                  ? slow
                  : method.invoke(real, arguments);
            });
  }

  private void run(int seconds) {
    cluster.simulation.run(Duration.ofSeconds(seconds));
  }

  /// Writes to all groups at once, always in the same order.
  private void writeToAllGroups() {
    cluster.simulation.run(() -> {
      for (GroupId group : cluster.groups.keySet()) {
        for (Machine machine : cluster.machines) {
          if (machine.node(group).isLeader()) {
            var _ = machine.node(group).propose("add");
          }
        }
      }
    });
  }

  private ServiceStatus status(int slot, GroupId group) {
    return cluster.get(cluster.machines.get(slot).node(group)::status).service();
  }

  private boolean isOutvoted(int slot, GroupId group) {
    return status(slot, group).troubleCode().orElse("").equals("outvoted");
  }

  private GroupId lastGroup() {
    return List.copyOf(cluster.groups.keySet()).getLast();
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"LIVE, 3", "DATABASE, 3", "DECLARED_COPY, 40"})
  void wrongRowInTheLastOfAHundredGroupsIsFound(State state, int maxDays) {
    start(state, 100, SLOW_TIMERS);
    scanSeconds = 60;
    counters.get(List.of(lastGroup(), 2)).row = 1;

    for (int day = 0; day < maxDays && !isOutvoted(2, lastGroup()); day++) {
      writeToAllGroups();
      run(DAY_SECONDS);
    }

    assertThat(isOutvoted(2, lastGroup())).isTrue();
    assertThat(maxOpenCopies).as("running, waiting and new").isLessThanOrEqualTo(1 + 4 + 1);
    assertThat(openCopies).containsOnly(0);
  }

  @Test
  void restartCapturesOnlyTheCurrentDay() {
    start(State.LIVE, 1, SLOW_TIMERS);
    for (int day = 0; day < 5; day++) {
      run(DAY_SECONDS);
      cluster.write(GROUP, "add");
    }
    run(600);
    int slot = (cluster.leader(GROUP).slot + 1) % 3;
    assertThat(captures[slot]).isGreaterThanOrEqualTo(5);
    captures[slot] = 0;

    cluster.machines.get(slot).start();
    run(3_600);

    assertThat(captures[slot]).isOne();
    assertThat(counters.get(List.of(GROUP, slot)).capturedCount)
        .isEqualTo(cluster.acknowledged(GROUP));
  }

  @Test
  void groupThatMissesAWeekOfComparisonsIsReportedUntilTheNextOne() {
    start(State.DATABASE, 1, SLOW_TIMERS);
    scanSeconds = 8 * DAY_SECONDS;
    for (int day = 0; day < 8; day++) {
      assertThat(status(0, GROUP).failures()).isEmpty();
      run(DAY_SECONDS);
      cluster.write(GROUP, "add");
    }
    run(600);

    assertThat(status(0, GROUP).failures().toString())
        .contains("comparison overdue", "last 7 daily comparisons", "--compare-state");
    run(DAY_SECONDS);
    assertThat(status(0, GROUP).failures()).isEmpty();
  }

  private void passADay() {
    run(DAY_SECONDS);
    cluster.write(GROUP, "add");
    run(600);
  }

  @ParameterizedTest
  @CsvSource({"4, 400, false", "70, 600, true"})
  void dailyHashOfALiveViewStopsAfterHalfASecond(int writes, long millis, boolean isOverdue) {
    start(State.LIVE, 1, SLOW_TIMERS);
    slowWrites = writes;

    passADay();

    assertThat(pausedMillis).containsOnly(millis);
    String failures = status(0, GROUP).failures().toString();
    if (isOverdue) {
      assertThat(failures).contains("comparison overdue", "StateSnapshot.isolated");
    } else {
      assertThat(failures).isEqualTo("[]");
    }
    slowWrites = 0;
    passADay();
    assertThat(status(0, GROUP).failures()).isEmpty();
  }

  @Test
  void dailyHashIsSkippedWhileTheLastSnapshotPausedForLong() {
    start(State.LIVE, 1, SLOW_TIMERS);
    RaftNode<String, Long> node = cluster.machines.getFirst().node(GROUP);
    slowWrites = 6;
    cluster.get(node::snapshot);
    slowWrites = 0;
    int before = captures[0];

    passADay();

    assertThat(captures[0]).isEqualTo(before);
    assertThat(status(0, GROUP).failures().toString()).contains("comparison overdue");
    cluster.get(node::snapshot);
    passADay();
    assertThat(status(0, GROUP).failures()).isEmpty();
  }

  @Test
  void hashForADisputeRunsToTheEnd() {
    start(State.LIVE, 1, RaftConfig.builder().electionTimeout(Duration.ofSeconds(10)).build());
    slowWrites = 8;

    giveOneWrongReply((cluster.leader(GROUP).slot + 1) % 3);
    run(120);

    assertThat(pausedMillis).containsOnly(800);
  }

  private void giveOneWrongReply(int odd) {
    replyError = slot -> slot == odd ? 1 : 0;
    RaftNode<String, Long> leader = cluster.leader(GROUP).node(GROUP);
    cluster.get(() -> leader.propose("add"));
    run(1);
    replyError = _ -> 0;
  }

  @ParameterizedTest
  @CsvSource({"LIVE, 0", "LIVE, 1", "DECLARED_COPY, 1", "DATABASE, 0"})
  void replicaWithAWrongReplyButAnEqualStateSoonServesAgain(State state, int slotsAfterLeader) {
    start(state, 1, RaftConfig.builder().build());
    scanSeconds = 20;
    int odd = (cluster.leader(GROUP).slot + slotsAfterLeader) % 3;

    giveOneWrongReply(odd);
    run(90);

    assertThat(isOutvoted(odd, GROUP)).isFalse();
    assertThat(status((odd + 1) % 3, GROUP).divergedFrom()).isEmpty();
    assertThat(captures[odd]).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"LIVE", "DATABASE"})
  void replicaWithAWrongReplyAndStateIsComparedOnceAndStaysOutvoted(State state) {
    start(state, 1, RaftConfig.builder().build());
    int odd = (cluster.leader(GROUP).slot + 1) % 3;
    counters.get(List.of(GROUP, odd)).row = 1;

    giveOneWrongReply(odd);
    run(600);

    assertThat(isOutvoted(odd, GROUP)).isTrue();
    assertThat(captures).containsOnly(1);
  }

  @Test
  void repliesThatKeepDifferingCostFourComparisonsADay() {
    start(State.LIVE, 1, RaftConfig.builder().build());
    int odd = (cluster.leader(GROUP).slot + 1) % 3;

    for (int i = 0; i < 8; i++) {
      giveOneWrongReply(odd);
      run(130);
    }

    assertThat(captures).containsOnly(4);
    assertThat(isOutvoted(odd, GROUP)).isTrue();
  }
}
