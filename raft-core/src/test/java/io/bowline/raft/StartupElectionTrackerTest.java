package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StartupElectionTrackerTest {
  private static final long SECOND = 1_000_000_000L;

  private final Set<GroupId> led = new HashSet<>();
  private final Set<GroupId> reached = new HashSet<>();
  private final StartupElectionTracker unsettled =
      new StartupElectionTracker(led::contains, reached::contains, 0);

  private static GroupId group(int number) {
    return GroupId.of("g" + number);
  }

  private void open(int count) {
    IntStream.range(0, count).forEach(number -> unsettled.add(group(number), 0));
  }

  @Test
  void slowGroupsAreWaitedForWhileOthersFindLeaders() {
    open(10);

    for (int second = 1; second < 10; second++) {
      led.add(group(second));
      assertThat(unsettled.electing(second * SECOND)).isEqualTo(10 - second);
    }
  }

  @Test
  void groupsWhosePeersAreDownAreNotWaitedForLong() {
    open(10);

    assertThat(unsettled.electing(StartupElectionTracker.PATIENCE_NANOS)).isEqualTo(10);
    assertThat(unsettled.electing(StartupElectionTracker.PATIENCE_NANOS + 1)).isZero();
  }

  @Test
  void groupsWhosePeersAreBusyAreWaitedForEvenIfTheyFallSilentAgain() {
    open(10);
    reached.add(group(7));
    assertThat(unsettled.electing(SECOND)).isEqualTo(10);
    reached.clear();

    assertThat(unsettled.electing(StartupElectionTracker.BUSY_NANOS)).isEqualTo(10);
    assertThat(unsettled.electing(StartupElectionTracker.BUSY_NANOS + 1)).isZero();
  }

  @Test
  void aHostThatIsAloneWaitsLessUntilAGroupFindsALeader() {
    long now = StartupElectionTracker.PATIENCE_NANOS + 1;
    assertThat(unsettled.electing(now)).isZero();
    open(2);
    assertThat(unsettled.electing(now += StartupElectionTracker.ALONE_NANOS)).isEqualTo(2);
    assertThat(unsettled.electing(now += 1)).isZero();
    open(2);
    led.add(group(0));
    assertThat(unsettled.electing(now)).isOne();
    assertThat(unsettled.electing(now + StartupElectionTracker.PATIENCE_NANOS)).isOne();
  }

  @Test
  void oneThatLosesItsLeaderCountsAgainUnlessItHasSettled() {
    open(2);
    led.addAll(List.of(group(0), group(1)));
    assertThat(unsettled.electing(SECOND)).isZero();

    led.remove(group(0));
    assertThat(unsettled.electing(StartupElectionTracker.SETTLED_NANOS)).isOne();
    assertThat(unsettled.electing(StartupElectionTracker.SETTLED_NANOS + 1)).isOne();
    led.remove(group(1));
    assertThat(unsettled.electing(StartupElectionTracker.SETTLED_NANOS + 2)).isOne();
  }

  @Test
  void oneThatElectsWithoutEndHoldsNobodyUp() {
    open(2);

    for (int second = 1; second <= 5; second++) {
      boolean unused = second % 2 == 1 ? led.add(group(0)) : led.remove(group(0));
      assertThat(unsettled.electing(second * SECOND)).isPositive();
    }

    assertThat(unsettled.electing(6 * SECOND)).isZero();
  }
}
