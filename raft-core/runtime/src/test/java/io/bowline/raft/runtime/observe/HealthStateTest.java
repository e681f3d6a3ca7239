package io.bowline.raft.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.observe.HealthState.Problem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests when each problem listed in docs/operations/health.md is reported.
class HealthStateTest {
  private static final Path PAGE = Path.of("../../docs/operations/health.md");
  private static final long TIMEOUT = 1_000;

  private final HealthState health = new HealthState(TIMEOUT);
  private long now = 5;

  @BeforeEach
  void startHealthy() {
    health.setLeaderKnown(true);
    health.setCaughtUp(true);
    assertThat(health.problem(now)).isNull();
  }

  private void advance(long nanos) {
    now += nanos;
  }

  @Test
  void reportsMissingLeaderImmediately() {
    health.setLeaderKnown(false);

    assertThat(health.problem(now)).isEqualTo(Problem.NO_LEADER);
  }

  @Test
  void reportsConflictWithCommittedEntriesImmediately() {
    health.setContradicted(true);
    assertThat(health.problem(now)).isEqualTo(Problem.CONTRADICTED);

    health.setContradicted(false);
    assertThat(health.problem(now)).isNull();
  }

  @Test
  void removedNodeNeverServesAgain() {
    health.onRemoved();
    health.setLeaderKnown(true);

    assertThat(health.problem(now)).isEqualTo(Problem.REMOVED);
  }

  @Test
  void stoppedNodeNeverServesAgain() {
    health.onStopped();
    health.setLeaderKnown(true);

    assertThat(health.problem(now)).isEqualTo(Problem.ENDED);
  }

  @Test
  void reportsConflictWithCommittedEntriesUntilItIsCleared() {
    health.setContradicted(true);
    assertThat(health.problem(now)).isEqualTo(Problem.CONTRADICTED);

    health.setContradicted(false);
    assertThat(health.problem(now)).isNull();
  }

  @Test
  void reportsFullDiskUntilSpaceIsFreed() {
    health.setDiskSpaceAvailable(false);
    assertThat(health.problem(now)).isEqualTo(Problem.DISK_FULL);

    health.setDiskSpaceAvailable(true);
    assertThat(health.problem(now)).isNull();
  }

  @Test
  void reportsStalledWriteAfterElectionTimeout() {
    health.recordWriteProgress(true, 3, 1, now);
    advance(TIMEOUT - 1);
    health.recordWriteProgress(true, 3, 1, now);
    assertThat(health.problem(now)).isNull();
    assertThat(health.nextCheckNanos(now)).isEqualTo(now + 1);

    advance(1);
    assertThat(health.problem(now)).isEqualTo(Problem.DISK_STALLED);
    assertThat(health.nextCheckNanos(now)).isEqualTo(DeadlineTimer.NEVER);

    health.recordWriteProgress(false, 3, 1, now);
    assertThat(health.problem(now)).isNull();
  }

  @Test
  void stallTimeoutRestartsAfterIdlePeriod() {
    health.recordApplyProgress(true, 7, now);
    health.recordApplyProgress(false, 7, now);
    advance(5 * TIMEOUT);

    health.recordApplyProgress(true, 7, now);

    assertThat(health.problem(now)).isNull();
    assertThat(health.nextCheckNanos(now)).isEqualTo(now + TIMEOUT);
  }

  @Test
  void consecutiveWritesAreNotAStall() {
    for (int write = 0; write < 10; write++) {
      health.recordWriteProgress(true, write, 1, now);
      advance(TIMEOUT / 2);
    }

    assertThat(health.problem(now)).isNull();
  }

  @Test
  void reportsStuckStateMachineAfterElectionTimeout() {
    health.recordApplyProgress(true, 7, now);
    advance(TIMEOUT);
    health.recordApplyProgress(true, 7, now);
    assertThat(health.problem(now)).isEqualTo(Problem.APPLY_STUCK);

    health.recordApplyProgress(true, 8, now);
    assertThat(health.problem(now)).as("apply made progress").isNull();

    advance(TIMEOUT);
    health.recordApplyProgress(false, 9, now);
    assertThat(health.problem(now)).as("no work is pending").isNull();
  }

  @Test
  void servesOnlyAfterStartupBacklogIsApplied() {
    HealthState started = new HealthState(TIMEOUT);
    started.setLeaderKnown(true);
    assertThat(started.problem(now))
        .as("the commit index is not known yet")
        .isEqualTo(Problem.BEHIND);

    started.recordApplyProgress(true, 1, now);
    started.setCaughtUp(false);
    assertThat(started.problem(now)).isEqualTo(Problem.BEHIND);

    started.setCaughtUp(true);
    assertThat(started.problem(now)).isNull();
  }

  @Test
  void everyProblemIsDocumented() throws IOException {
    List<String> rows =
        Files.readAllLines(PAGE).stream()
            .takeWhile(l -> !l.equals("## The leader's view"))
            .filter(l -> l.matches("\\| `[a-z_]+` .*"))
            .toList();

    assertThat(rows.stream().map(row -> row.replaceFirst("\\| `([a-z_]+)` .*", "$1")))
        .containsExactlyElementsOf(Stream.of(Problem.values()).map(Problem::code).toList());
  }

  @Test
  void reportsStalledCommitUntilItIsCleared() {
    health.setCommitStalled(true);
    assertThat(health.problem(now)).isEqualTo(Problem.COMMIT_STALLED);

    health.setCommitStalled(false);
    assertThat(health.problem(now)).isNull();
  }
}
