package io.bowline.raft;

import java.time.Duration;
import org.junit.jupiter.api.Tag;

/// Repeats the tests of health reporting with the time limits in docs/operations/health.md.
@Tag("slow")
class HealthReportingTimeTest extends HealthReportingTest {
  /// Extra time for the scheduling of threads.
  private static final Duration SLACK = Duration.ofSeconds(1);

  @Override
  Duration timeLimit(int electionTimeouts) {
    return ThreeNodeFixture.ELECTION_TIMEOUT.multipliedBy(electionTimeouts).plus(SLACK);
  }
}
