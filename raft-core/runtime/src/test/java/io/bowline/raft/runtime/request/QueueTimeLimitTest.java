package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.EntryType;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class QueueTimeLimitTest {
  private static final long MILLI = 1_000_000;

  private final QueueTimeLimit limit = new QueueTimeLimit();
  private long now;
  private long claimed = 100;

  /// Lets 100 entries take a second, and leaves another 100 waiting.
  @BeforeEach
  void measureARound() {
    limit.onAppended(100, now);
    limit.beginBatch(0, now);
    limit.onAppended(200, now);
    advance(1_000);
  }

  private void advance(long millis) {
    now += millis * MILLI;
    limit.beginBatch(claimed, now);
  }

  /// Lets the waiting entries end, and then runs rounds of the given size and length.
  private void runRounds(int rounds, int entries, long millis) {
    claimed = Math.max(claimed, 200);
    advance(0);
    for (int i = 0; i < rounds; i++) {
      limit.onAppended(claimed + entries, now);
      advance(0);
      claimed += entries;
      advance(millis);
    }
  }

  private long countAdmittedOfBurst(int proposals, long timeoutMillis) {
    return IntStream.range(0, proposals).filter(_ -> admit(timeoutMillis) == null).count();
  }

  private void expire(int proposals) {
    expire(proposals, 10_000);
  }

  private void expire(int proposals, long timeoutMillis) {
    for (int i = 0; i < proposals; i++) {
      Proposal late = proposal(0, null);
      late.timeLeftNanos = timeoutMillis * MILLI;
      limit.onExpired(late, now);
    }
  }

  private @Nullable Refusal admit(long timeoutMillis) {
    return admit(timeoutMillis, new ReplyBuffer(new RecordedReplies()));
  }

  private @Nullable Refusal admit(long timeoutMillis, @Nullable ReplyBuffer replies) {
    return limit.admit(proposal(now + timeoutMillis * MILLI, replies), now);
  }

  private static Proposal proposal(long deadline, @Nullable ReplyBuffer replies) {
    return new Proposal(EntryType.COMMAND, null, Payload.EMPTY, deadline, replies) {
      @Override
      protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {}

      @Override
      protected void refused(Refusal refusal) {}

      @Override
      protected void unknown(String reason) {}
    };
  }

  @Test
  void admitsAnyWaitWhileFewProposalsExpire() {
    assertThat(admit(100)).isNull();
    expire(20);
    assertThat(admit(100)).isNull();
  }

  @Test
  void forgetsExpiriesAsEntriesAreApplied() {
    expire(20);
    limit.onAppended(600, now);
    limit.beginBatch(500, now + 1_000 * MILLI);
    expire(20);

    assertThat(admit(1)).isNull();
  }

  @Test
  void refusesAWaitOfOverHalfTheTimeLeftAfterManyExpiries() {
    expire(40);

    assertThat(admit(1_900)).isEqualTo(new Refusal.Overloaded("queueMillis", 950, 1_000));
    assertThat(admit(2_000)).isNull();
    assertThat(admit(2_000)).isEqualTo(new Refusal.Overloaded("queueMillis", 1_000, 1_010));
  }

  @Test
  void burstOfAnImpatientClientLimitsNoClientWithMoreTime() {
    expire(40, 1_000);

    assertThat(admit(1_250)).isNotNull();
    assertThat(countAdmittedOfBurst(400, 2_500)).isEqualTo(400);
  }

  @Test
  void refusesAPatientClientOnlyTheProposalsThatWouldBeLate() {
    expire(40, 1_000);

    assertThat(countAdmittedOfBurst(400, 1_500)).isEqualTo(43);
  }

  @Test
  void limitsAPatientClientOnceItsOwnProposalsExpire() {
    expire(40, 1_000);
    expire(1, 1_900);
    advance(2_000);
    expire(500, 100);

    assertThat(admit(1_200)).isNotNull();
  }

  @Test
  void sparesAPatientClientAgainAPeriodAfterItsLastExpiry() {
    expire(40, 10_000);
    for (int second = 0; second < 11; second++) {
      advance(1_000);
      expire(40, 100);
    }

    assertThat(admit(100)).isNotNull();
    assertThat(admit(1_200)).isNull();
  }

  @Test
  void forgetsAnEarlierExpiryOfAPatientClientWhileTheLimitIsOff() {
    expire(1, 10_000);
    advance(2_000);
    expire(40, 1_000);

    assertThat(countAdmittedOfBurst(400, 2_500)).isEqualTo(400);
  }

  @Test
  void relaxesAndEndsAfterTenSeconds() {
    expire(40);

    advance(5_000);
    assertThat(admit(900)).isNotNull();
    assertThat(admit(1_000)).isNull();
    advance(5_000);
    assertThat(admit(100)).isNotNull();
    advance(1);
    assertThat(admit(100)).isNull();
  }

  /// Starts the limit, and returns for how many seconds it refuses an impatient proposal.
  private int startAndCountSeconds() {
    claimed++;
    advance(0);
    return startWithoutProgressAndCountSeconds();
  }

  private int startWithoutProgressAndCountSeconds() {
    expire(40);
    int seconds = 0;
    for (advance(1_000); admit(100) != null; advance(1_000)) {
      seconds++;
    }
    return seconds;
  }

  @Test
  void lastsTwiceAsLongAfterEachRelapseUpToEightySeconds() {
    assertThat(IntStream.range(0, 5).map(_ -> startAndCountSeconds()))
        .containsExactly(10, 20, 40, 80, 80);
  }

  @Test
  void newStallIsNoRelapse() {
    startAndCountSeconds();

    assertThat(startWithoutProgressAndCountSeconds()).isEqualTo(10);
  }

  @Test
  void forgetsRelapsesAfterACalmPeriod() {
    startAndCountSeconds();
    assertThat(startAndCountSeconds()).isEqualTo(20);
    advance(20_000);

    assertThat(startAndCountSeconds()).isEqualTo(10);
  }

  @Test
  void continuingExpiriesAreNoRelapse() {
    for (int second = 0; second < 30; second++) {
      expire(40);
      advance(1_000);
    }

    assertThat(startAndCountSeconds()).isEqualTo(10);
  }

  /// Lets local proposals with a timeout of 500 ms expire now.
  private void expireLocal(int proposals) {
    for (int i = 0; i < proposals; i++) {
      Proposal late = proposal(now, null);
      late.timeLeftNanos = 500 * MILLI;
      limit.onExpired(late, now);
    }
  }

  @Test
  void expiriesOfClientsLimitNoLocalProposal() {
    expire(40);
    advance(500);
    Proposal remote = proposal(now, new ReplyBuffer(new RecordedReplies()));
    limit.onExpired(remote, now);

    assertThat(admit(100, null)).isNull();
  }

  @Test
  void oneLateBurstLimitsNoLocalProposal() {
    expireLocal(40);
    advance(499);
    expireLocal(400);

    assertThat(admit(500, null)).isNull();
  }

  @Test
  void stallLimitsNoLocalProposal() {
    expireLocal(40);
    advance(2_000);
    expireLocal(40);

    assertThat(admit(500, null)).isNull();
  }

  @Test
  void limitsLocalProposalsWhileTheyKeepExpiring() {
    expireLocal(40);
    advance(500);
    expireLocal(1);
    assertThat(admit(500, null)).isEqualTo(new Refusal.Overloaded("queueMillis", 250, 1_000));

    Proposal ofLeaderTask = proposal(now + 500 * MILLI, null);
    ofLeaderTask.requiredTerm = 1;
    assertThat(limit.admit(ofLeaderTask, now)).isNull();

    advance(10_001);
    expireLocal(40);
    assertThat(admit(500, null)).isNull();
  }

  @Test
  void predictsAtMostTwoRounds() {
    expire(40);
    limit.onAppended(10_000, now);

    assertThat(admit(100)).isEqualTo(new Refusal.Overloaded("queueMillis", 50, 2_000));
  }

  @Test
  void limitsABurstIntoAQueueThatHasDrained() {
    now += 1_000 * MILLI;
    limit.beginBatch(200, now);
    limit.beginBatch(200, now);
    expire(40);

    assertThat(countAdmittedOfBurst(500, 1_000)).isEqualTo(51);
  }

  @Test
  void refusesNothingWhileRoundsTakeOnlyTheLatencyOfACommit() {
    runRounds(1, 10, 200);
    runRounds(1, 10, 400);
    expire(40);

    assertThat(countAdmittedOfBurst(500, 700)).isEqualTo(500);
  }

  @Test
  void learnsFromLoneEntriesThatCommitsHaveBecomeSlower() {
    runRounds(1, 10, 10);
    runRounds(5, 10, 200);
    expire(40);
    assertThat(countAdmittedOfBurst(500, 700)).isLessThan(20);

    runRounds(3, 1, 200);

    assertThat(countAdmittedOfBurst(500, 700)).isEqualTo(500);
  }

  @Test
  void loneEntryThatMetAStallDoesNotHideTheNextQueue() {
    runRounds(1, 10, 10);
    runRounds(1, 1, 3_000);
    runRounds(1, 100, 500);
    expire(40);

    assertThat(countAdmittedOfBurst(500, 500)).isEqualTo(51);
  }

  @Test
  void forgetsTheBacklogWhenTheRoleChanges() {
    expire(40);

    limit.onRoleChanged();
    advance(0);

    assertThat(admit(100)).isNull();
  }
}
