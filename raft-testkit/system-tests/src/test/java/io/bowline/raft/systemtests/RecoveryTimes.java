package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Collects outage durations and checks that the median is at most two election timeouts and the
/// maximum at most four.
final class RecoveryTimes {
  /// The median outage is checked only with at least this many measurements. With fewer it is too
  /// noisy, because about one election in twenty has a split vote and needs another timeout (Raft
  /// paper, section 5.2).
  private static final int MIN_ROUNDS_FOR_MEDIAN = 10;

  private final String description;
  private final List<Duration> gaps = new ArrayList<>();

  RecoveryTimes(String description) {
    this.description = description;
  }

  void add(Duration gap) {
    gaps.add(gap);
  }

  void assertWithinBounds() {
    List<Duration> sorted = gaps.stream().sorted().toList();
    Duration lower = sorted.get((sorted.size() - 1) / 2);
    Duration median = lower.plus(sorted.get(sorted.size() / 2)).dividedBy(2);
    System.out.println(
        description
            + ": median "
            + median.toMillis()
            + " ms of "
            + gaps.stream().map(Duration::toMillis).toList());
    if (gaps.size() >= MIN_ROUNDS_FOR_MEDIAN) {
      assertThat(median)
          .as("median of %s", description)
          .isLessThanOrEqualTo(ChaosCluster.ELECTION_TIMEOUT.multipliedBy(2));
    }
    assertThat(Collections.max(gaps))
        .as("worst of %s", description)
        .isLessThanOrEqualTo(ChaosCluster.ELECTION_TIMEOUT.multipliedBy(4));
  }
}
