package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests, on simulated hosts, snapshots that read the live state because they are not isolated.
class LiveSnapshotTest {
  private static final int LARGE = 1 << 20;

  private final Counter[] counters = new Counter[3];
  private DamageCluster cluster;
  private Machine leader;

  /// Writes what follows the count.
  private StateSnapshot padding = _ -> {};

  private int pauses;
  private boolean failsToCreate;

  private final class Counter implements StateMachine<String, Long>, Snapshottable {
    long count;
    int restores;

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(++count);
      }
    }

    @Override
    public Long query(String query) {
      return count;
    }

    @Override
    public StateSnapshot snapshot() {
      return out -> {
        new DataOutputStream(out).writeLong(count);
        padding.writeTo(out);
      };
    }

    @Override
    public void restore(InputStream in) throws IOException {
      count = new DataInputStream(in).readLong();
      in.transferTo(OutputStream.nullOutputStream());
      restores++;
    }
  }

  private void start(Layout layout) {
    cluster = new DamageCluster(1, layout, 3, 1);
    cluster.stateMachines = (_, slot) -> counters[slot] = new Counter();
    cluster.groupOptions =
        group -> group.snapshots(SnapshotConfig.defaults().withBytesPerSecond(1 << 20));
    cluster.environmentWrapper =
        real ->
            (NodeEnvironment)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {NodeEnvironment.class},
                    (_, method, arguments) -> {
                      pauses += method.getName().equals("pause") ? 1 : 0;
                      return method.invoke(real, arguments);
                    });
    cluster.diskWrapper =
        disk ->
            new ForwardingDisk(disk) {
              @Override
              public DiskFile create(Path file) throws IOException {
                if (failsToCreate) {
                  throw new IOException("too many open files");
                }
                return super.create(file);
              }
            };
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    leader = cluster.leader(GROUP);
  }

  /// Applies a command before and after a snapshot, while the leader's log can store neither.
  private CompletableFuture<SnapshotOutcome> snapshotBetweenUnstoredCommands(int bytes) {
    padding = out -> out.write(new byte[bytes]);
    leader.timing.stallUntil(Long.MAX_VALUE / 2);
    cluster.write(GROUP, "before");
    List<CompletableFuture<SnapshotOutcome>> taking = new ArrayList<>();
    cluster.simulation.run(() -> taking.add(leader.node(GROUP).snapshot()));
    cluster.simulation.run(Duration.ofMillis(50));
    cluster.write(GROUP, "after");
    assertThat(taking.getFirst()).isNotDone();
    return taking.getFirst();
  }

  private Counter restartLeader() {
    leader.start();
    cluster.awaitHealthy();
    assertThat(counters[leader.slot].count).isEqualTo(cluster.acknowledged(GROUP));
    assertThat(counters).allMatch(counter -> counter.count == cluster.acknowledged(GROUP));
    return counters[leader.slot];
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, 0", "HOST_DIRECTORY, " + LARGE})
  void restartAppliesEachCommandOnce(Layout layout, int bytes) {
    start(layout);
    CompletableFuture<SnapshotOutcome> taking = snapshotBetweenUnstoredCommands(bytes);
    leader.timing.endStall();
    assertThat(cluster.get(() -> taking)).isInstanceOf(SnapshotOutcome.Taken.class);

    assertThat(restartLeader().restores).isOne();
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY", "HOST_DIRECTORY"})
  void restartReadsNoSnapshotThatWaitedForTheLog(Layout layout) {
    start(layout);
    var _ = snapshotBetweenUnstoredCommands(LARGE);
    leader.crash();
    leader.timing.endStall();

    assertThat(restartLeader().restores).isZero();
  }

  @Test
  void commandsWaitForNoFsyncAndNoRateLimit() {
    start(Layout.GROUP_DIRECTORY);
    cluster.get(leader.node(GROUP)::snapshot); // creates the directory
    cluster.write(GROUP, "x");
    List<Long> waits = new ArrayList<>();
    padding =
        out -> {
          long before = leader.disk.counts().fsyncs + pauses;
          out.write(new byte[33 << 20]);
          waits.add(leader.disk.counts().fsyncs + pauses - before);
        };

    assertThat(cluster.get(leader.node(GROUP)::snapshot)).isInstanceOf(SnapshotOutcome.Taken.class);

    assertThat(waits).containsExactly(0L);
    assertThat(pauses).as("pauses of the verification").isPositive();
  }

  @Test
  void failedWriteThatTheStateMachineIgnoresFailsTheSnapshot() {
    start(Layout.GROUP_DIRECTORY);
    padding =
        out -> {
          failsToCreate = true;
          new PrintStream(out).write(new byte[LARGE]);
          failsToCreate = false;
        };

    assertThat(cluster.get(leader.node(GROUP)::snapshot))
        .isInstanceOf(SnapshotOutcome.NotTaken.class);

    padding = out -> out.write(new byte[LARGE]);
    assertThat(cluster.get(leader.node(GROUP)::snapshot)).isInstanceOf(SnapshotOutcome.Taken.class);
  }
}
