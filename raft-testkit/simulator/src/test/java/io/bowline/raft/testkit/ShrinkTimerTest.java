package io.bowline.raft.testkit;

import static io.bowline.raft.testkit.ShrinkTimerExamples.PLAN;
import static io.bowline.raft.testkit.ShrinkTimerExamples.TIMERS;
import static io.bowline.raft.testkit.ShrinkTimerExamples.service;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.testkit.ShrinkTimerExamples.FailingProperty;
import io.bowline.raft.testkit.ShrinkTimerExamples.FailingSimTest;
import io.bowline.raft.testkit.ShrinkTimerExamples.SlowlyShrinkingProperty;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.report.ReportLines;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import io.bowline.raft.testkit.shrink.Shrinker;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests what happens if the search for a shorter failure takes long, or hangs.
class ShrinkTimerTest {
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
  void replayAfterThePropertyHasEndedStartsNoTimer() throws InterruptedException {
    NestedTestRun.run(
        SlowlyShrinkingProperty.class, Map.of("jqwik.shrinking.bounded.seconds", "1"));
    SlowlyShrinkingProperty.PROPERTY_ENDED.countDown();

    assertThat(SlowlyShrinkingProperty.REPLAY_ENDED.await(2, TimeUnit.MINUTES)).isTrue();
    assertThat(Thread.getAllStackTraces().keySet())
        .map(Thread::getName)
        .doesNotContain("bowline-shrink-timer");
  }

  @Test
  @Tag("long")
  void searchThatHangsPrintsTheRunsFailure() {
    String printed =
        StandardError.of(() -> assertThatThrownBy(() -> RaftProperty.run(PLAN, service(true))));

    assertThat(printed).contains("Still shrinking", "MODEL broken at step", "was answered 2");
  }

  @Test
  void shrinkerThatIsOutOfTimeReturnsTheRecordedPlan() {
    RunPlan plan = PLAN.withNodes(3).withSchedule(FaultSchedule.parse("1s for 1s Crash node=n1"));
    var found = new CampaignFailure(plan, "MODEL", 0, "found");

    Shrinker.Shrunk cut = new Shrinker(found, service(false), 3, () -> true).shrink();
    Shrinker.Shrunk whole = new Shrinker(found, service(false), 3, () -> false).shrink();

    assertThat(cut.reproduced()).isTrue();
    assertThat(ReportLines.faultCount(cut.failure().plan())).isEqualTo(1);
    assertThat(ReportLines.faultCount(whole.failure().plan())).isZero();
  }
}
