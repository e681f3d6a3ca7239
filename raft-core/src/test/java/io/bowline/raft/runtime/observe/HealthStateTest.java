package io.bowline.raft.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.observe.HealthState.Trouble;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when each problem listed in docs/operations/health.md is reported. */
class HealthStateTest {
  private static final Path PAGE = Path.of("..", "docs", "operations", "health.md");
  private static final long T = 1_000;

  private final HealthState health = new HealthState(T);
  private long now = 5;

  @BeforeEach
  void serves() {
    health.leader(true);
    health.applies(7, 7, false, now);
    assertThat(health.trouble(now)).isNull();
  }

  private void after(long nanos) {
    now += nanos;
  }

  @Test
  void aNodeThatKnowsNoLeaderServesNotAtOnce() {
    health.leader(false);

    assertThat(health.trouble(now)).isEqualTo(Trouble.NO_LEADER);
  }

  @Test
  void aLeaderThatWouldOverwriteWhatIsCommittedShowsAtOnce() {
    health.contradicted(true);
    assertThat(health.trouble(now)).isEqualTo(Trouble.CONTRADICTED);

    health.contradicted(false);
    assertThat(health.trouble(now)).isNull();
  }

  @Test
  void aNodeThatWasRemovedServesNeverMore() {
    health.removed();
    health.leader(true);

    assertThat(health.trouble(now)).isEqualTo(Trouble.REMOVED);
  }

  @Test
  void aNodeThatEndedServesNeverMore() {
    health.ended();
    health.leader(true);

    assertThat(health.trouble(now)).isEqualTo(Trouble.ENDED);
  }

  @Test
  void aContradictionShowsAtOnceUntilItsTermIsOver() {
    health.contradicted(true);
    assertThat(health.trouble(now)).isEqualTo(Trouble.CONTRADICTED);

    health.contradicted(false);
    assertThat(health.trouble(now)).isNull();
  }

  @Test
  void aFullDiskShowsAtOnceUntilThereIsRoom() {
    health.room(false);
    assertThat(health.trouble(now)).isEqualTo(Trouble.DISK_FULL);

    health.room(true);
    assertThat(health.trouble(now)).isNull();
  }

  @Test
  void aWriteThatDoesNotComeBackShowsAfterAnElectionTimeout() {
    health.writes(true, 3, now);
    after(T - 1);
    health.writes(true, 3, now);
    assertThat(health.trouble(now)).isNull();
    assertThat(health.nextLookNanos(now)).isEqualTo(now + 1);

    after(1);
    assertThat(health.trouble(now)).isEqualTo(Trouble.DISK_STALLED);
    assertThat(health.nextLookNanos(now)).isEqualTo(DeadlineTimer.NEVER);

    health.writes(false, 3, now);
    assertThat(health.trouble(now)).isNull();
  }

  @Test
  void workThatComesAfterARestHasAllOfItsTime() {
    health.applies(7, 7, true, now); // a read
    health.applies(7, 7, false, now);
    after(5 * T);

    health.applies(7, 8, true, now);

    assertThat(health.trouble(now)).isNull();
    assertThat(health.nextLookNanos(now)).isEqualTo(now + T);
  }

  @Test
  void manyWritesInARowAreNoStall() {
    for (int write = 0; write < 10; write++) {
      health.writes(true, write, now);
      after(T / 2);
    }

    assertThat(health.trouble(now)).isNull();
  }

  @Test
  void aStateMachineThatDoesNotMoveShowsAfterAnElectionTimeout() {
    health.applies(7, 9, true, now);
    after(T);
    health.applies(7, 9, true, now);
    assertThat(health.trouble(now)).isEqualTo(Trouble.APPLY_STUCK);

    health.applies(8, 9, true, now);
    assertThat(health.trouble(now)).as("apply made progress").isNull();

    after(T);
    health.applies(9, 9, false, now);
    assertThat(health.trouble(now)).as("no work is pending").isNull();
  }

  @Test
  void aStartWithABacklogServesWhenItIsApplied() {
    HealthState started = new HealthState(T);
    started.leader(true);
    started.applies(0, 0, false, now);
    assertThat(started.trouble(now))
        .as("the commit index is not known yet")
        .isEqualTo(Trouble.BEHIND);

    started.applies(100, 900, true, now);
    assertThat(started.trouble(now)).isEqualTo(Trouble.BEHIND);
    started.applies(899, 2_000, true, now);
    assertThat(started.trouble(now)).isEqualTo(Trouble.BEHIND);

    started.applies(900, 2_000, true, now);
    assertThat(started.trouble(now)).isNull();
  }

  @Test
  void everyTroubleHasARowInTheDocs() throws IOException {
    List<String> rows =
        Files.readAllLines(PAGE).stream().filter(l -> l.matches("\\| `[a-z_]+` .*")).toList();

    assertThat(rows.stream().map(row -> row.replaceFirst("\\| `([a-z_]+)` .*", "$1")))
        .containsExactlyElementsOf(
            Stream.of(Trouble.values()).map(t -> t.name().toLowerCase(Locale.ROOT)).toList());
  }
}
