package io.bowline.raft;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.ConfigException;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TimedStateMachineTest {
  /// Each command but the tick sets a timer, and is its delay in milliseconds.
  private static class Alarms implements TimedStateMachine<String, Long> {
    final TimerMap<String> timers = new TimerMap<>();
    final List<String> fired = new ArrayList<>();
    boolean fires = true;
    boolean failsToAnswer;
    String tick = "tick";
    int ticks;

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        if (fires) {
          fired.addAll(timers.removeDue(batch.timeNanos()));
        }
        String command = batch.command();
        if (command.equals(tick)) {
          ticks++;
        } else {
          timers.schedule(command, batch.timeNanos(), Duration.ofMillis(Long.parseLong(command)));
        }
        batch.reply(0L);
      }
    }

    @Override
    public Long query(String query) {
      return (long) timers.size();
    }

    @Override
    public OptionalLong nextDeadline() {
      if (failsToAnswer) {
        throw new IllegalStateException("the database is busy");
      }
      return timers.nextDeadline();
    }

    @Override
    public String tick() {
      return tick;
    }
  }

  private final ManualGroup group = new ManualGroup();
  private final ManualEnvironment environment = group.environment;
  private final Alarms alarms = new Alarms();

  TimedStateMachineTest() throws RaftException {}

  @AfterEach
  void close() {
    group.close();
  }

  private static List<String> failures(RaftNode<?, ?> node) {
    return node.runtime().guard().failures().current().stream()
        .map(failure -> failure.name() + ": " + failure.lastError())
        .toList();
  }

  private RaftNode<String, Long> openWithTimers(long... delaysInMillis) throws RaftException {
    RaftNode<String, Long> node = group.open(group.builder(alarms), true);
    for (long delay : delaysInMillis) {
      var outcome = node.propose(Long.toString(delay));
      environment.run();
      assertThat(outcome).isCompleted();
    }
    return node;
  }

  @Test
  void oneTickFiresEachTimerAtItsDeadline() throws Exception {
    RaftNode<String, Long> node = openWithTimers(5_000, 2_000);

    environment.advance(2 * SECOND - 1);
    assertThat(alarms.fired).isEmpty();
    environment.advance(1);
    assertThat(alarms.fired).containsExactly("2000");
    environment.advance(3 * SECOND);
    assertThat(alarms.fired).containsExactly("2000", "5000");

    long applied = node.runtime().lastApplied();
    environment.advance(200 * SECOND);
    assertThat(node.runtime().lastApplied()).as("no entry without timers").isEqualTo(applied);
    assertThat(alarms.ticks).isEqualTo(2);
    assertThat(group.warnings).isEmpty();
  }

  @Test
  void closeDeadlinesShareATick() throws Exception {
    openWithTimers(100, 101, 102, 103);

    environment.advance(110 * MILLI);

    assertThat(alarms.fired).hasSize(4);
    assertThat(alarms.ticks).isEqualTo(2);
  }

  @Test
  void fullRestartLosesOnlyTheTimeSinceTheLastMinutelyEntry() throws Exception {
    RaftNode<String, Long> node = openWithTimers(200_000);
    environment.advance(190 * SECOND);
    group.closeNode(node);

    Alarms replayed = new Alarms();
    group.open(group.builder(replayed), false);

    environment.advance(19 * SECOND);
    assertThat(replayed.fired).isEmpty();
    environment.advance(SECOND);
    assertThat(replayed.fired).containsExactly("200000");
    assertThat(replayed.ticks).isEqualTo(1);
  }

  @Test
  void timersFireWhileTheCallbackExecutorIsBusy() throws Exception {
    openWithTimers(1_000, 2_000);
    environment.paused.add(Stage.CALLBACK);

    environment.advance(2 * SECOND);

    assertThat(alarms.fired).containsExactly("1000", "2000");
  }

  @Test
  void deadlineThatTicksDoNotChangeCausesAWarningOnlyWhenTheySlowDown() throws Exception {
    alarms.fires = false;
    RaftNode<String, Long> node = openWithTimers(0);

    // Very many timers with one deadline look the same.
    environment.advance(99 * SECOND);
    assertThat(alarms.ticks).isEqualTo(9_901);
    assertThat(group.warnings).isEmpty();
    assertThat(failures(node)).isEmpty();

    environment.advance(3 * SECOND);

    assertThat(alarms.ticks).isEqualTo(10_002);
    assertThat(group.warnings).singleElement().asString().contains("overdue deadline");
    assertThat(failures(node)).singleElement().asString().startsWith("tick: ticks do not change");

    alarms.fires = true;
    environment.advance(2 * SECOND);
    assertThat(failures(node)).isEmpty();
  }

  @Test
  void exceptionFromNextDeadlineDelaysTimersByAMinute() throws Exception {
    alarms.failsToAnswer = true;
    RaftNode<String, Long> node = openWithTimers(10);
    assertThat(failures(node))
        .singleElement()
        .asString()
        .contains("IllegalStateException")
        .doesNotContain("the database is busy");
    alarms.failsToAnswer = false;

    environment.advance(60 * SECOND);

    assertThat(alarms.fired).containsExactly("10");
    assertThat(group.warnings).singleElement().asString().contains("the database is busy");
    assertThat(failures(node)).isEmpty();
  }

  @Test
  void oversizedTickIsLoggedAndOtherCommandsStillFireTimers() throws Exception {
    alarms.tick = "t".repeat(RaftConfig.defaults().maxCommandBytes() + 1);
    RaftNode<String, Long> node = openWithTimers(10);
    environment.advance(2 * SECOND);

    var _ = node.propose("60000");
    environment.run();

    assertThat(alarms.fired).containsExactly("10");
    assertThat(group.warnings).singleElement().asString().contains("the tick cannot be proposed");
  }

  @Test
  @SuppressWarnings("NullAway")
  void nullTickIsRejectedAtStartup() {
    alarms.tick = null;

    assertThatThrownBy(this::openWithTimers)
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("tick()");
  }
}
