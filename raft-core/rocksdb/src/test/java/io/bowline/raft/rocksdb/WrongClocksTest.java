package io.bowline.raft.rocksdb;

import static io.bowline.raft.rocksdb.Alarms.DELAY;
import static io.bowline.raft.rocksdb.Alarms.FIRED;
import static io.bowline.raft.rocksdb.Alarms.NOW;
import static io.bowline.raft.rocksdb.Alarms.PING;
import static io.bowline.raft.rocksdb.Alarms.SET;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedService;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs a service with dates in the simulator, and moves its hosts' wall clocks.
class WrongClocksTest {
  private static final long START = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();
  private static final long MINUTE = 60_000;
  private static final long DAY = ofDays(1).toMillis();
  private static final Duration SEVENTY_YEARS = ofDays(70 * 365);

  private SimulatedCluster cluster;
  private SimulatedService<Command, Reply> alarms;

  static Stream<Arguments> clusters() {
    return Stream.of(3, 5)
        .flatMap(voters -> Stream.of(StorageLayout.values()).map(one -> Arguments.of(voters, one)));
  }

  private void start(int voters, StorageLayout layout) {
    cluster = SimulatedCluster.of(voters).withLayout(layout);
    alarms = cluster.serve(ServiceUnderTest.of(Alarms.SERVICE));
    cluster.settle();
  }

  private void shiftAll(Duration shift) {
    cluster.nodes().forEach(node -> cluster.shiftWallClock(node, shift));
  }

  private long now() {
    return alarms.write(NOW, true);
  }

  private String fired() {
    return alarms.read(FIRED, true);
  }

  @ParameterizedTest
  @MethodSource("clusters")
  void leaderSeventyYearsWrongFiresNoTimerEarlyAndMissesNone(int voters, StorageLayout layout) {
    for (Duration error : List.of(SEVENTY_YEARS, SEVENTY_YEARS.negated())) {
      start(voters, layout);
      NodeId leader = cluster.leader();
      long due = now() + 30_000;
      alarms.write(SET, due);
      alarms.write(SET, due + DAY);

      cluster.shiftWallClock(leader, error);
      cluster.letPass(ofSeconds(27));
      assertThat(fired()).isEmpty();
      cluster.letPass(ofSeconds(5));

      assertThat(fired()).isEqualTo("" + due);
      assertThat(now()).isBetween(due, due + 4_000);
      assertThat(cluster.leader()).isEqualTo(leader);
    }
  }

  @ParameterizedTest
  @MethodSource("clusters")
  void firstCommandAfterThreeDaysDownHasTheRightDate(int voters, StorageLayout layout) {
    start(voters, layout);
    for (long days : List.of(2L, 1L, 4L)) {
      alarms.write(SET, START + days * DAY);
    }
    alarms.write(DELAY, 3_600L);
    cluster.nodes().forEach(cluster::crash);
    shiftAll(ofDays(3));

    var first = alarms.submit(NOW.command(true));
    cluster.heal();

    assertThat(alarms.outcomeOf(first).orElseThrow().value(NOW))
        .isBetween(START + 3 * DAY, START + 3 * DAY + MINUTE);
    assertThat(fired()).isEqualTo((START + DAY) + " " + (START + 2 * DAY));
  }

  @ParameterizedTest
  @MethodSource("clusters")
  void withoutAMajorityOfClocksOnlyTheDateIsUnavailable(int voters, StorageLayout layout) {
    start(voters, layout);
    long due = now() + 10_000;
    alarms.write(SET, due);
    NodeId oldLeader = cluster.leader();
    List<NodeId> wrong = cluster.followers().subList(0, voters / 2);
    wrong.forEach(node -> cluster.shiftWallClock(node, SEVENTY_YEARS));
    cluster.crash(oldLeader);
    cluster.leader();

    alarms.write(DELAY, 1L);
    cluster.letPass(ofSeconds(20));
    assertHasNoDate(alarms);
    assertHasNoDate(alarms.at(cluster.leader()));
    assertThat(fired()).isEqualTo("1");

    cluster.heal();
    cluster.letPass(ofSeconds(10));
    assertThat(fired()).isEqualTo("1 " + due);
    assertThat(now()).isBetween(due, due + MINUTE);
  }

  @Test
  void leaderThatLosesTheAgreementKeepsItsDateRunning() {
    start(3, StorageLayout.GROUP_DIRECTORY);
    long before = now();
    cluster.crash(cluster.followers().getFirst());
    cluster.shiftWallClock(cluster.leader(), SEVENTY_YEARS);

    cluster.letPass(ofSeconds(30));

    assertThat(now() - before).isBetween(30_000L, 31_000L);
  }

  @Test
  void dateStandsStillForAMinuteAndStepsBackFromFurtherAhead() {
    start(3, StorageLayout.GROUP_DIRECTORY);
    shiftAll(ofDays(1));
    alarms.write(SET, START + DAY);
    cluster.letPass(ofSeconds(10));

    shiftAll(ofSeconds(-50));
    cluster.letPass(ofSeconds(10));
    long standing = now();
    cluster.letPass(ofSeconds(30));
    assertThat(now()).isEqualTo(standing).isGreaterThan(START + DAY + 10_000);

    shiftAll(ofDays(-1));
    cluster.letPass(ofSeconds(10));
    assertThat(now()).isLessThan(START + MINUTE);
    shiftAll(ofDays(2));
    cluster.letPass(ofSeconds(10));
    assertThat(fired()).isEqualTo("" + (START + DAY));
  }

  @Test
  void soleVoterFollowsAStepAhead() {
    start(1, StorageLayout.GROUP_DIRECTORY);
    shiftAll(SEVENTY_YEARS);
    cluster.letPass(ofSeconds(2));

    assertThat(now()).isGreaterThan(START + SEVENTY_YEARS.toMillis());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void soleVoterHasNoDateWhileItsClockIsBehindTheStoredDate(boolean restarts) {
    start(1, StorageLayout.GROUP_DIRECTORY);
    long before = now();
    shiftAll(ofSeconds(-90));
    if (restarts) {
      cluster.crash(cluster.leader());
      cluster.heal();
    }
    cluster.letPass(ofSeconds(10));
    assertHasNoDate(alarms);
    long index = indexOf(alarms.tryToWrite(PING, true));
    cluster.letPass(Duration.ofMinutes(2));
    assertThat(indexOf(alarms.tryToWrite(PING, true))).isEqualTo(index + 1);

    shiftAll(ofSeconds(90));
    cluster.letPass(ofSeconds(2));

    assertThat(now()).isBetween(before + 2 * MINUTE, before + 3 * MINUTE);
  }

  @Test
  void dateStepsBackOnceASecondVoterConfirmsTheClock() {
    cluster = SimulatedCluster.of(1).withSpares(1);
    alarms = cluster.serve(ServiceUnderTest.of(Alarms.SERVICE));
    cluster.settle();
    NodeId first = cluster.leader();
    cluster.shiftWallClock(first, ofDays(1));
    cluster.letPass(ofSeconds(2));
    cluster.shiftWallClock(first, ofDays(-1));
    cluster.letPass(ofSeconds(2));
    assertHasNoDate(alarms);

    NodeId second = cluster.nodes().getLast();
    cluster.join(second);
    cluster.change(new MemberChange.AddVoter(second, cluster.address(second)));
    cluster.letPass(ofSeconds(5));

    assertThat(now()).isBetween(START, START + 2 * MINUTE);
  }

  @Test
  void clocksThatAreEachWithinASecondOfTheMedianAgreeWithoutIt() {
    start(3, StorageLayout.GROUP_DIRECTORY);
    cluster.shiftWallClock(cluster.followers().getFirst(), Duration.ofMillis(950));
    cluster.shiftWallClock(cluster.followers().getLast(), Duration.ofMillis(-950));

    cluster.crash(cluster.leader());
    cluster.letPass(ofSeconds(10));

    assertThat(now()).isBetween(START, START + MINUTE);
  }

  @Test
  void replacedMemberLeadsWithoutAnActivation() {
    cluster = SimulatedCluster.of(1).withSpares(1);
    alarms = cluster.serve(ServiceUnderTest.of(Alarms.SERVICE));
    cluster.settle();
    NodeId spare = cluster.nodes().getLast();
    cluster.join(spare);

    cluster.change(new MemberChange.Replace(cluster.leader(), spare, cluster.address(spare)));
    cluster.letPass(ofSeconds(10));

    assertThat(cluster.leader()).isEqualTo(spare);
    assertThat(now()).isBetween(START, START + 2 * MINUTE);
  }

  @ParameterizedTest
  @MethodSource("clusters")
  void idleGroupAppendsNothing(int voters, StorageLayout layout) {
    start(voters, layout);
    long index = indexOf(alarms.tryToWrite(PING, true));

    cluster.letPass(Duration.ofMinutes(3));

    assertThat(indexOf(alarms.tryToWrite(PING, true))).isEqualTo(index + 1);
  }

  @Test
  void builtInCommandIsRefusedFromAClientAndFromTheLeadersProcess() {
    start(3, StorageLayout.GROUP_DIRECTORY);
    Command forged = GroupDate.correction(0).toCommand();

    for (var caller : List.of(alarms, alarms.at(cluster.leader()))) {
      assertThat(refusalOf(caller.tryToWrite(forged))).contains("built-in command");
    }
    assertThat(now()).isBetween(START, START + MINUTE);
  }

  private static void assertHasNoDate(SimulatedService<Command, Reply> caller) {
    assertThat(((Outcome.NotCommitted<?>) caller.tryToWrite(NOW, true)).refusal())
        .isInstanceOf(Refusal.Unconfirmed.class);
  }

  private static long indexOf(Outcome<?> outcome) {
    return ((Outcome.Committed<?>) outcome).index();
  }

  private static String refusalOf(Outcome<?> outcome) {
    return ((Refusal.Invalid) ((Outcome.NotCommitted<?>) outcome).refusal()).detail();
  }
}
