package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the timer that prints a run's failure if the search for a shorter one hangs. */
class ShrinkTimerTest {
  private static final RunPlan PLAN =
      RunPlan.of(1)
          .withNodes(1)
          .withClients(1)
          .withLength(Duration.ofSeconds(2))
          .withSchedule(FaultSchedule.none());

  /** The timers that ran while a state machine received the second command without the first. */
  private static final Set<Thread> TIMERS = ConcurrentHashMap.newKeySet();

  /** Fails its model at the second command. It can hang if the first is missing. */
  private static Application<Long, Long> service(boolean hangs) {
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
        .explainedBy(0, (n, any) -> n, (n, any) -> 1L);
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

  @BeforeEach
  void forgetTimers() {
    TIMERS.clear();
  }

  @ParameterizedTest
  @ValueSource(classes = {FailingSimTest.class, FailingProperty.class})
  void timerRunsDuringTheSearchAndEndsWithTheTest(Class<?> test) {
    assertThat(NestedTestRun.run(test).message()).contains("2 -> 2");

    assertThat(TIMERS).isNotEmpty().noneMatch(Thread::isAlive);
  }

  @Test
  @Tag("long")
  void searchThatHangsPrintsTheRunsFailure() {
    String printed =
        StandardError.of(() -> assertThatThrownBy(() -> RaftProperty.run(PLAN, service(true))));

    assertThat(printed).contains("Still shrinking", "MODEL broken at step", "was answered 2");
  }
}
