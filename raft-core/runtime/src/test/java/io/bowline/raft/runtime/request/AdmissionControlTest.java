package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

public class AdmissionControlTest {
  public static final RuntimeConfig CONFIG = config(100);

  private static final long MILLI = 1_000_000;

  private final AtomicLong now = new AtomicLong();
  private final AdmissionControl admission = new AdmissionControl(CONFIG, now::get);

  @Test
  void theNumberOfProposalsIsBounded() {
    assertThat(admission.admitProposals(10, 10)).isNull();

    assertThat(admission.admitProposals(3, 3))
        .isEqualTo(new Refusal.Overloaded("maxPendingProposals", 12, 10));
    assertThat(admission.admitProposals(2, 2)).isNull();
  }

  @Test
  void stalledGroupsShareALimitAndLeaveRoomForAnother() {
    int requestBytes = PendingRequestBudget.REQUEST_BYTES + 44;
    PendingRequestBudget host = new PendingRequestBudget(40L * requestBytes);
    List<AdmissionControl> groups =
        Stream.generate(() -> new AdmissionControl(CONFIG, host, now::get)).limit(10).toList();
    AdmissionControl healthy = groups.getFirst();
    List<AdmissionControl> stalled = groups.subList(1, 10);

    stalled.forEach(group -> fill(group, 44));

    assertThat(stalled.stream().mapToInt(AdmissionControl::pendingProposals).sum()).isEqualTo(34);
    assertThat(stalled.get(8).admitReads(1, 44))
        .isEqualTo(
            new Refusal.Overloaded(
                "pending bytes of all groups", 20L * requestBytes, 34L * requestBytes));
    assertThat(fill(healthy, 44)).isEqualTo(2);

    stalled.subList(0, 2).forEach(AdmissionControl::onStopped);
    stalled.get(0).release(12, 0, 12 * 44);
    healthy.release(2, 0, 2 * 44);
    assertThat(fill(healthy, 44)).as("up to half of the budget").isEqualTo(6);
  }

  @Test
  void onlyUserOfTheHostBudgetIsBoundByItsOwnLimits() {
    assertThat(fill(new AdmissionControl(CONFIG, new PendingRequestBudget(1), now::get), 1))
        .isEqualTo(12);
  }

  /// Admits proposals until one is refused, and returns their number.
  private static int fill(AdmissionControl group, int bytes) {
    int admitted = 0;
    while (group.admitProposals(1, bytes) == null) {
      admitted++;
    }
    return admitted;
  }

  @Test
  void refusedRequestsReserveNoCapacity() {
    admission.admitProposals(1, 900);

    assertThat(admission.admitProposals(1, 200))
        .isEqualTo(new Refusal.Overloaded("maxUncommittedBytes", 1_000, 900));
    assertThat(admission.admitReads(6, 10))
        .isEqualTo(new Refusal.Overloaded("maxWaitingReads", 5, 0));

    assertThat(admission.pendingBytes()).isEqualTo(900);
    assertThat(admission.pendingProposals()).isEqualTo(1);
    assertThat(admission.pendingReads()).isZero();
  }

  @Test
  void admitsARequestAboveTheByteLimitIfNoOtherIsOutstanding() {
    assertThat(admission.admitProposals(1, 5_000)).isNull();
    assertThat(admission.admitReads(1, 1)).isInstanceOf(Refusal.Overloaded.class);
  }

  @Test
  void releasedCapacityCanBeReused() {
    admission.admitProposals(10, 1_000);

    admission.release(10, 0, 1_000);

    assertThat(admission.admitProposals(10, 1_000)).isNull();
  }

  @Test
  void refusesWhenApplyBacklogExceedsHalfOfTimeout() {
    ApplyDelayEstimator estimator = admission.delayEstimator();
    estimator.onCallStarted(0);
    // Each entry takes 50 ms, so ten proposals fill the allowed backlog of 500 ms (half of the
    // timeout).
    estimator.onApplied(8, 8, 400 * MILLI);
    now.set(400 * MILLI);

    assertThat(admission.admitProposals(10, 10)).isNull();
    assertThat(admission.admitProposals(1, 1))
        .isEqualTo(new Refusal.Overloaded("applyBacklogMillis", 500, 550));
  }

  @Test
  void admitsEightProposalsEvenIfApplyIsSlow() {
    admission.delayEstimator().onCallStarted(0);
    admission.delayEstimator().onApplied(1, 1, 900 * MILLI);

    assertThat(admission.admitProposals(8, 8)).isNull();
    assertThat(admission.admitProposals(1, 1)).isInstanceOf(Refusal.Overloaded.class);
  }

  @Test
  void backlogIncludesEntriesNotProposedLocally() {
    ApplyDelayEstimator estimator = admission.delayEstimator();
    estimator.setTargetIndex(1_000);
    estimator.onCallStarted(0);
    estimator.onApplied(4, 4, 400 * MILLI);

    assertThat(admission.admitReads(1, 1)).isInstanceOf(Refusal.Overloaded.class);
    estimator.onCallStarted(400 * MILLI);
    estimator.onApplied(996, 1_000, 401 * MILLI);
    assertThat(admission.admitReads(1, 1)).isNull();
  }

  @Test
  void blockedStateMachineCountsAsBacklog() {
    admission.delayEstimator().onCallStarted(0);

    now.set(500 * MILLI);
    assertThat(admission.admitProposals(1, 1)).isNull();
    now.set(501 * MILLI);
    assertThat(admission.admitProposals(1, 1))
        .isEqualTo(new Refusal.Overloaded("applyBacklogMillis", 500, 501));
    assertThat(admission.pendingProposals()).isEqualTo(1);
  }

  /// Returns a configuration with small limits and the given mailbox capacity.
  public static RuntimeConfig config(int maxMailboxItems) {
    return new RuntimeConfig(
        maxMailboxItems,
        100,
        10_000,
        12,
        1_000,
        5,
        1_000_000_000,
        0,
        1_000,
        1,
        1,
        1,
        0,
        SnapshotCompression.NONE,
        0);
  }
}
