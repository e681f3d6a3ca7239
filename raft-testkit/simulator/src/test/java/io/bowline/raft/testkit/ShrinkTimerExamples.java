package io.bowline.raft.testkit;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/// Deliberately failing tests that [ShrinkTimerTest] runs. The class name keeps the build from
/// running them directly.
final class ShrinkTimerExamples {
  static final RunPlan PLAN =
      RunPlan.of(1)
          .withNodes(1)
          .withClients(1)
          .withLength(Duration.ofSeconds(2))
          .withSchedule(FaultSchedule.none());

  /// The timers that ran while a state machine received the second command without the first.
  static final Set<Thread> TIMERS = ConcurrentHashMap.newKeySet();

  /// Fails its model at the second command. It can hang if the first is missing.
  static Application<Long, Long> service(boolean hangs) {
    class NeedsFirst implements StateMachine<Long, Long> {
      private boolean hasFirst;

      @Override
      public void apply(CommittedBatch<Long, Long> batch) throws InterruptedException {
        while (batch.next()) {
          hasFirst |= batch.command() == 1;
          for (Thread thread : hasFirst ? Set.<Thread>of() : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().equals("bowline-shrink-timer") && TIMERS.add(thread) && hangs) {
              thread.join();
            }
          }
          batch.reply(batch.command());
        }
      }

      @Override
      public Long query(Long unused) {
        return 1L;
      }
    }
    return ServiceUnderTest.of(NeedsFirst::new, Codec.int64(), Codec.int64())
        .asking(List.of(1L, 2L))
        .explainedBy(0, (n, _) -> n, (_, _) -> 1L);
  }

  static class FailingSimTest {
    @SimTest(seeds = 1)
    void fails(SimCluster cluster) {
      cluster.run(PLAN, service(false));
    }
  }

  static class FailingProperty {
    @Property(tries = 1)
    void fails(@ForAll boolean unused) {
      RaftProperty.run(PLAN, service(false));
    }
  }

  /// Its first replay outlasts jqwik's limit for shrinking, and the property itself.
  static class SlowlyShrinkingProperty {
    static final AtomicInteger TRIES = new AtomicInteger();
    static final CountDownLatch PROPERTY_ENDED = new CountDownLatch(1);
    static final CountDownLatch REPLAY_ENDED = new CountDownLatch(1);

    @Property(tries = 1, seed = "1", edgeCases = EdgeCasesMode.NONE)
    void fails(@ForAll long unused) throws InterruptedException {
      int attempt = TRIES.incrementAndGet();
      if (attempt == 1) {
        RaftProperty.run(PLAN, service(false));
      } else if (attempt == 2) {
        PROPERTY_ENDED.await();
        try {
          RaftProperty.run(PLAN, service(false));
        } finally {
          REPLAY_ENDED.countDown();
        }
      }
    }
  }

  private ShrinkTimerExamples() {}
}
