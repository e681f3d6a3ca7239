package io.bowline.raft.testkit.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that the remedies for an overload fail no call of a program that did not cause it.
class BystanderTest {
  private final BusyGroup group =
      new BusyGroup(1, Duration.ofMillis(5), BusyGroup.DEFAULT_QUEUE_BYTES);
  private final List<Outcome<Integer>> jobOutcomes = new ArrayList<>();

  private void submitForEver(RaftClient<Integer, Integer> job) {
    var _ =
        job.submit(1)
            .thenAccept(outcome -> {
              jobOutcomes.add(outcome);
              group.after(Duration.ZERO, () -> submitForEver(job));
            });
  }

  private void submitOnce(RaftClient<Integer, Integer> job) {
    var _ = job.submit(1).thenAccept(jobOutcomes::add);
  }

  /// Starts three clients that together ask for twice the capacity.
  private Callers startOverload() {
    Callers crowd = new Callers(group, "crowd", 2.0 * SlowDisk.ENTRIES_PER_SECOND / 3, 1);
    for (int i = 0; i < 3; i++) {
      RaftClient<Integer, Integer> client = group.openClient(Duration.ofSeconds(2));
      crowd.keepCalling(() -> client.submit(1));
    }
    return crowd;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1_000})
  void jobThatUsesMostOfItsTimeoutLosesNothingBesideAnImpatientClient(int impatientMillis) {
    RaftClient<Integer, Integer> job = group.openClient(Duration.ofSeconds(3));
    for (int i = 0; i < 2 * SlowDisk.ENTRIES_PER_SECOND; i++) {
      group.after(Duration.ZERO, () -> submitForEver(job));
    }
    RaftClient<Integer, Integer> impatient = group.openClient(Duration.ofMillis(impatientMillis));
    Callers callers = new Callers(group, "impatient", 2, 1);
    callers.keepCalling(() -> impatient.submit(1));

    Callers.Period period = callers.runFor(Duration.ofSeconds(20));

    assertThat(period.failed).isPositive();
    assertThat(jobOutcomes).hasSizeGreaterThan(3_000).allMatch(Outcome::hasReply);
    assertThat(job.stats().retries()).isLessThan(5);
  }

  @Test
  void burstsLoseNothingBesideAClientWhoseTimeoutIsShorterThanACommit() {
    BusyGroup slow = new BusyGroup(1, Duration.ofMillis(200), BusyGroup.DEFAULT_QUEUE_BYTES);
    RaftClient<Integer, Integer> impatient = slow.openClient(Duration.ofMillis(250));
    Callers callers = new Callers(slow, "impatient", 50, 1);
    callers.keepCalling(() -> impatient.submit(1));
    RaftClient<Integer, Integer> job = slow.openClient(Duration.ofSeconds(1));
    for (int i = 0; i < 400; i++) {
      slow.after(Duration.ofSeconds(2 + i / 40 * 2), () -> submitOnce(job));
    }

    Callers.Period period = callers.runFor(Duration.ofSeconds(22));

    assertThat(period.failed).isGreaterThan(period.served);
    assertThat(jobOutcomes).hasSize(400).allMatch(Outcome::hasReply);
  }

  /// Proposes this many seconds of work at once on the leader, and returns the outcomes.
  private List<Outcome<Integer>> runLocalBurst(int seconds) {
    List<Outcome<Integer>> outcomes = new ArrayList<>();
    for (int i = 0; i < seconds * SlowDisk.ENTRIES_PER_SECOND; i++) {
      group.after(
          Duration.ZERO,
          () -> {
            var _ = group.propose(1).thenAccept(outcomes::add);
          });
    }
    group.simulation.run(Duration.ofSeconds(seconds + 1));
    return outcomes;
  }

  @Test
  void burstOnTheLeaderLosesNothingAfterAnEarlierOneTimedOut() {
    assertThat(runLocalBurst(13))
        .filteredOn(Outcome.Unknown.class::isInstance)
        .hasSizeGreaterThan(100);

    assertThat(runLocalBurst(8))
        .hasSize(8 * SlowDisk.ENTRIES_PER_SECOND)
        .allMatch(Outcome::hasReply);
  }

  @Test
  void readsSucceedWhileCommandsAreRefused() {
    Callers crowd = startOverload();
    assertThat(crowd.awaitServedShare(crowd.runFor(Duration.ofSeconds(8)))).isLessThan(0.7);
    RaftClient<Integer, Integer> reader = group.openClient(Duration.ofSeconds(1));
    Callers readers = new Callers(group, "readers", 20, 1);
    readers.keepCalling(() -> reader.query(1));

    assertThat(readers.awaitServedShare(readers.runFor(Duration.ofSeconds(5)))).isEqualTo(1);
    assertThat(reader.stats().retries()).isLessThan(3);
  }
}
