package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.runtime.Mailbox;
import io.bowline.raft.runtime.ReceiveBudget;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests that a flooding caller leaves capacity for a light caller, and that a sole caller may use
/// all of it.
class FairShareLimiterTest {
  private static final int MANY = 1_000_000;
  private static final long SECOND = 1_000_000_000;

  private final AtomicLong now = new AtomicLong();
  private final List<PendingRequest> admitted = new ArrayList<>();
  private final ReplyBuffer flooder = connection();
  private final ReplyBuffer lightCaller = connection();
  private AdmissionControl admission = new AdmissionControl(AdmissionControlTest.CONFIG, now::get);
  private Mailbox mailbox =
      new Mailbox(
          AdmissionControlTest.CONFIG,
          admission,
          new ReceiveBudget(Long.MAX_VALUE),
          () -> 0,
          () -> {},
          () -> {});

  private void configureLimits(int mailboxItems, int proposals, long bytes, int reads) {
    RuntimeConfig config =
        new RuntimeConfig(
            mailboxItems,
            100,
            10_000,
            proposals,
            bytes,
            reads,
            SECOND,
            0,
            1_000,
            1,
            1,
            1,
            0,
            SnapshotCompression.NONE,
            0);
    admission = new AdmissionControl(config, now::get);
    mailbox =
        new Mailbox(
            config, admission, new ReceiveBudget(Long.MAX_VALUE), () -> 0, () -> {}, () -> {});
  }

  private static ReplyBuffer connection() {
    return new ReplyBuffer(new RecordedReplies());
  }

  /// Submits proposals. Session 0 means no session.
  private @Nullable Refusal propose(@Nullable ReplyBuffer connection, long session, int count) {
    List<NoOpProposal> calls =
        Stream.generate(() -> new NoOpProposal(connection, session)).limit(count).toList();
    return recordIfAdmitted(
        calls,
        mailbox.offer(
            new Mailbox.Proposals(calls, (long) count * calls.getFirst().payloadBytes())));
  }

  private @Nullable Refusal read(@Nullable ReplyBuffer connection) {
    List<NoOpQuery> calls = List.of(new NoOpQuery(connection));
    return recordIfAdmitted(calls, mailbox.offer(new Mailbox.Queries(calls)));
  }

  private @Nullable Refusal recordIfAdmitted(
      List<? extends PendingRequest> calls, @Nullable Refusal refusal) {
    if (refusal == null) {
      admitted.addAll(calls);
    }
    return refusal;
  }

  private static String flood(Supplier<@Nullable Refusal> call) {
    Refusal refusal = call.get();
    while (refusal == null) {
      refusal = call.get();
    }
    return ((Refusal.Overloaded) refusal).limit();
  }

  private void completeOldest(int count) {
    for (int i = 0; i < count; i++) {
      PendingRequest call = admitted.removeFirst();
      mailbox.poll();
      boolean isOver =
          i % 2 == 0 ? call.tryCompleteAndSettle() : !call.markNotified() && call.markSettled();
      assertThat(isOver).isTrue();
      admission.release(call);
    }
  }

  /// Asserts that one caller who floods the node can use the whole limit, but must leave a fifth of
  /// it free once a second caller has been refused.
  private void assertFloodLeavesCapacity(
      String bound,
      int capacity,
      Supplier<@Nullable Refusal> floodRequest,
      Supplier<@Nullable Refusal> lightRequest) {
    assertThat(flood(floodRequest)).isEqualTo(bound);
    assertThat(admitted).hasSize(capacity);
    assertThat(lightRequest.get()).isNotNull();

    for (int i = 0; i < capacity; i++) {
      completeOldest(1);
      assertThat(flood(floodRequest)).isEqualTo("fair share of " + bound);
    }

    assertThat(admitted).hasSize(capacity * 4 / 5);
    assertThat(lightRequest.get()).isNull();
    assertThat(lightRequest.get()).isNull();
    completeOldest(admitted.size());
    assertThat(admission.chargedCallers()).isZero();
    assertThat(admission.pendingBytes()).isZero();
  }

  @Test
  void allSessionsOnOneConnectionCountAgainstOneQuota() {
    configureLimits(MANY, 100, MANY, MANY);
    AtomicLong sessions = new AtomicLong(1);

    assertFloodLeavesCapacity(
        "maxPendingProposals",
        100,
        () -> propose(flooder, sessions.incrementAndGet(), 1),
        () -> propose(lightCaller, 1, 1));
  }

  @Test
  void sessionHasOneQuotaEvenIfItUsesSeveralConnections() {
    configureLimits(MANY, 100, MANY, MANY);

    assertThat(flood(() -> propose(connection(), 7, 1)))
        .isEqualTo("fair share of maxPendingProposals");
    assertThat(propose(lightCaller, 8, 1)).isNull();
  }

  @Test
  void localRequestsWithoutASessionCountAgainstOneQuota() {
    configureLimits(MANY, 100, MANY, MANY);

    assertFloodLeavesCapacity(
        "maxPendingProposals", 100, () -> propose(null, 0, 1), () -> propose(null, 7, 1));
  }

  @Test
  void readLimitIsSharedFairly() {
    configureLimits(MANY, MANY, MANY, 100);

    assertFloodLeavesCapacity("maxWaitingReads", 100, () -> read(flooder), () -> read(null));
  }

  @Test
  void proposalsAndReadsCountAgainstTheSameByteQuota() {
    configureLimits(MANY, MANY, 100 * new NoOpProposal(flooder, 7).heldBytes(), MANY);

    assertFloodLeavesCapacity(
        "maxUncommittedBytes", 100, () -> propose(flooder, 7, 1), () -> read(lightCaller));
  }

  @Test
  void mailboxLimitIsSharedFairly() {
    configureLimits(100, MANY, MANY, MANY);

    assertFloodLeavesCapacity(
        "maxMailboxItems", 100, () -> propose(flooder, 7, 1), () -> read(lightCaller));
  }

  @Test
  void requestsThatHaveLeftTheQueueDoNotBlockAdmissionToAnEmptyQueue() {
    configureLimits(1, MANY, MANY, MANY);

    for (ReplyBuffer caller : List.of(flooder, lightCaller, flooder, lightCaller)) {
      assertThat(propose(caller, 0, 1)).isNull();
      mailbox.poll();
    }
  }

  @Test
  void expiredProposalNoLongerCountsAgainstItsCallersQuota() {
    configureLimits(1, MANY, MANY, MANY);
    assertThat(propose(flooder, 7, 1)).isNull();
    PendingProposals pending = new PendingProposals();
    pending.add(new EntryId(1, 1), List.of((Proposal) admitted.getFirst()));
    assertThat(admission.chargedCallers()).isPositive();

    pending.expire(admitted.getFirst().deadlineNanos, new CompletionBatch(admission), _ -> {});

    assertThat(admission.chargedCallers()).isZero();
  }

  @Test
  void applyBacklogLimitIsSharedFairly() {
    configureLimits(MANY, MANY, MANY, MANY);
    admission.delayEstimator().onCallStarted(0);
    admission
        .delayEstimator()
        .onApplied(8, 8, 80_000_000); // 10 ms per entry, so 50 fill the 500 ms limit

    assertFloodLeavesCapacity(
        "applyBacklogMillis", 50, () -> propose(flooder, 7, 1), () -> propose(lightCaller, 8, 1));
  }

  @Test
  void manyFloodingCallersLeaveCapacityForLightCaller() {
    configureLimits(MANY, 2_000, MANY, MANY);
    List<ReplyBuffer> flooders =
        Stream.generate(FairShareLimiterTest::connection).limit(200).toList();

    for (int round = 1; round <= 100; round++) {
      completeOldest(admitted.size() / 20);
      flooders.forEach(one -> flood(() -> propose(one, 0, 1)));

      assertThat(admission.pendingProposals()).isGreaterThanOrEqualTo(1_600);
      if (round > 40 && round % 10 == 0) {
        assertThat(propose(lightCaller, 0, 1)).isNull();
      }
    }
  }

  @Test
  void callersFirstBatchIsRefusedIfOverQuotaAndLeavesNoCapacityReserved() {
    configureLimits(MANY, 100, MANY, MANY);
    propose(lightCaller, 8, 60);
    completeOldest(60);

    assertThat(propose(flooder, 7, 81))
        .isEqualTo(new Refusal.Overloaded("fair share of maxPendingProposals", 100, 0));
    assertThat(admission.chargedCallers()).isZero();
    assertThat(admission.pendingBytes()).isZero();
    assertThat(propose(flooder, 7, 80)).isNull();
  }

  @Test
  void callerRegainsFullLimitWhenOthersGoIdle() {
    configureLimits(MANY, 100, MANY, MANY);
    propose(lightCaller, 8, 60);
    completeOldest(60);

    now.addAndGet(10 * SECOND + 1);

    assertThat(flood(() -> propose(flooder, 7, 1))).isEqualTo("maxPendingProposals");
    assertThat(admitted).hasSize(100);
  }

  @Test
  void tracksNoCallersUnderLightLoad() {
    configureLimits(MANY, 100, MANY, MANY);

    propose(flooder, 7, 49);
    propose(lightCaller, 8, 1);

    assertThat(admission.chargedCallers()).isZero();
  }

  private static final class NoOpProposal extends Proposal {
    NoOpProposal(@Nullable ReplyBuffer connection, long session) {
      super(
          EntryType.COMMAND,
          session == 0 ? null : new SessionHeader(session, new SessionKey(1, 2), 1, 1),
          Payload.EMPTY,
          0,
          connection);
    }

    @Override
    protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {}

    @Override
    protected void refused(Refusal refusal) {}

    @Override
    protected void unknown(String reason) {}
  }

  private static final class NoOpQuery extends Query {
    NoOpQuery(@Nullable ReplyBuffer connection) {
      super(ReadMode.linearizable(), 0, 0, connection);
    }

    @Override
    protected Answer run(long lastApplied) {
      throw new AssertionError("unexpected query");
    }

    @Override
    protected void refused(Refusal refusal) {}
  }
}
