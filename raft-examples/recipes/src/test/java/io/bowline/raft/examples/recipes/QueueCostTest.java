package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksStateMachine;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks on a real database that taking from a queue does not step over its deleted keys.
@Tag("slow")
class QueueCostTest {
  private static final int ROUNDS = 4_000;
  private static final int SAMPLE = 100;

  @TempDir Path directory;
  private long index;

  @Test
  void takingAJobCostsNoMoreAfterThousandsOfJobs() throws Exception {
    try (var used = new Scheduler().service().open(directory.resolve("used"));
        var fresh = new Scheduler().service().open(directory.resolve("fresh"))) {
      for (long job = 1; job <= ROUNDS; job++) {
        runJob(used, job);
      }
      long usedNanos = Long.MAX_VALUE;
      long freshNanos = Long.MAX_VALUE;
      for (long job = 1; job <= SAMPLE; job++) {
        usedNanos = Math.min(usedNanos, runJob(used, ROUNDS + job));
        freshNanos = Math.min(freshNanos, runJob(fresh, job));
      }

      assertThat(usedNanos).isLessThan(3 * freshNanos);
    }
  }

  /// Passes a job and a worker through both queues, and returns the CPU time of the take.
  private long runJob(RocksStateMachine<Command, Reply> state, long job) throws Exception {
    apply(state, Scheduler.SUBMIT.command(new Scheduler.Submit("resize", 0)));
    long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    Reply taken = apply(state, Scheduler.TAKE.command(new Scheduler.Take("ann", 60_000, 60_000)));
    long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start;
    assertThat(taken.value(Scheduler.TAKE).id()).isEqualTo(job);
    apply(state, Scheduler.DONE.command(new Scheduler.Done(job, 1)));
    return nanos;
  }

  private Reply apply(RocksStateMachine<Command, Reply> state, Command command) throws Exception {
    return apply(state, ++index, state.serviceDeclaration().supportedLevel(), command);
  }

  static Reply apply(
      RocksStateMachine<Command, Reply> state, long index, int level, Command command)
      throws Exception {
    return new OneCommand<Command, Reply>(index, 1, level, command).applyTo(state);
  }
}
