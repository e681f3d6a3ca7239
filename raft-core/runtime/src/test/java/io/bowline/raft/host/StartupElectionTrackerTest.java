package io.bowline.raft.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StartupElectionTrackerTest {
  private static final long SECOND = 1_000_000_000L;

  private final Set<GroupId> withLeader = new HashSet<>();
  private final Set<GroupId> withQuorum = new HashSet<>();
  private final StartupElectionTracker tracker =
      new StartupElectionTracker(withLeader::contains, withQuorum::contains, 0);

  private static GroupId group(int number) {
    return GroupId.of("g" + number);
  }

  private void open(int count) {
    IntStream.range(0, count).forEach(number -> tracker.add(group(number), 0));
  }

  @Test
  void keepsWaitingWhileGroupsAreFindingLeaders() {
    open(10);

    for (int second = 1; second < 10; second++) {
      withLeader.add(group(second));
      assertThat(tracker.countLeaderless(second * SECOND)).isEqualTo(10 - second);
    }
  }

  @Test
  void stopsWaitingWhenPeersAreDown() {
    open(10);

    assertThat(tracker.countLeaderless(StartupElectionTracker.DEFAULT_TIMEOUT_NANOS)).isEqualTo(10);
    assertThat(tracker.countLeaderless(StartupElectionTracker.DEFAULT_TIMEOUT_NANOS + 1)).isZero();
  }

  @Test
  void waitsLongerOnceAQuorumHasResponded() {
    open(10);
    withQuorum.add(group(7));
    assertThat(tracker.countLeaderless(SECOND)).isEqualTo(10);
    withQuorum.clear();

    assertThat(tracker.countLeaderless(StartupElectionTracker.PEERS_BUSY_TIMEOUT_NANOS))
        .isEqualTo(10);
    assertThat(tracker.countLeaderless(StartupElectionTracker.PEERS_BUSY_TIMEOUT_NANOS + 1))
        .isZero();
  }

  @Test
  void isolatedHostUsesShortTimeoutUntilALeaderIsFound() {
    long now = StartupElectionTracker.DEFAULT_TIMEOUT_NANOS + 1;
    assertThat(tracker.countLeaderless(now)).isZero();
    open(2);
    assertThat(tracker.countLeaderless(now += StartupElectionTracker.PEERS_DOWN_TIMEOUT_NANOS))
        .isEqualTo(2);
    assertThat(tracker.countLeaderless(now += 1)).isZero();
    open(2);
    withLeader.add(group(0));
    assertThat(tracker.countLeaderless(now)).isOne();
    assertThat(tracker.countLeaderless(now + StartupElectionTracker.DEFAULT_TIMEOUT_NANOS)).isOne();
  }

  @Test
  void groupThatSoonLosesItsLeaderCountsAsLeaderlessAgain() {
    open(2);
    withLeader.addAll(List.of(group(0), group(1)));
    assertThat(tracker.countLeaderless(SECOND)).isZero();

    withLeader.remove(group(0));
    assertThat(tracker.countLeaderless(StartupElectionTracker.SETTLED_NANOS)).isOne();
    assertThat(tracker.countLeaderless(StartupElectionTracker.SETTLED_NANOS + 1)).isOne();
    withLeader.remove(group(1));
    assertThat(tracker.countLeaderless(StartupElectionTracker.SETTLED_NANOS + 2)).isOne();
  }

  @Test
  void repeatedElectionsDoNotExtendTheTimeout() {
    open(2);

    for (int second = 1; second <= 5; second++) {
      var _ = second % 2 == 1 ? withLeader.add(group(0)) : withLeader.remove(group(0));
      assertThat(tracker.countLeaderless(second * SECOND)).isPositive();
    }

    assertThat(tracker.countLeaderless(6 * SECOND)).isZero();
  }
}
