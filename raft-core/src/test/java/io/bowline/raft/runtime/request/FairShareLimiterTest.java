package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.EntryType;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionHeader;
import io.bowline.raft.model.SessionKey;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.runtime.Mailbox;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests that a flooding caller leaves capacity for a light caller, and that a sole caller may use
 * all of it.
 */
class FairShareLimiterTest {
  private static final int MANY = 1_000_000;
  private static final long SECOND = 1_000_000_000;

  private final AtomicLong now = new AtomicLong();
  private final List<PendingRequest> taken = new ArrayList<>();
  private final ReplyBuffer flooder = connection();
  private final ReplyBuffer asker = connection();
  private AdmissionControl admission = new AdmissionControl(AdmissionControlTest.CONFIG, now::get);
  private Mailbox mailbox =
      new Mailbox(AdmissionControlTest.CONFIG, admission, () -> 0, () -> {}, () -> {});

  private void node(int mailboxItems, int proposals, long bytes, int reads) {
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
            SnapshotCompression.NONE,
            0);
    admission = new AdmissionControl(config, now::get);
    mailbox = new Mailbox(config, admission, () -> 0, () -> {}, () -> {});
  }

  private static ReplyBuffer connection() {
    return new ReplyBuffer(new RecordedReplies());
  }

  /** Submits proposals. Session 0 means no session. */
  private @Nullable Refusal propose(@Nullable ReplyBuffer connection, long session, int count) {
    List<Written> calls =
        Stream.generate(() -> new Written(connection, session)).limit(count).toList();
    return noted(
        calls,
        mailbox.offer(new Mailbox.Proposals(calls, (long) count * calls.get(0).payloadBytes())));
  }

  private @Nullable Refusal read(@Nullable ReplyBuffer connection) {
    List<Read> calls = List.of(new Read(connection));
    return noted(calls, mailbox.offer(new Mailbox.Queries(calls)));
  }

  private @Nullable Refusal noted(List<? extends PendingRequest> calls, @Nullable Refusal refusal) {
    if (refusal == null) {
      taken.addAll(calls);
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

  private void endOldest(int count) {
    for (int i = 0; i < count; i++) {
      PendingRequest call = taken.remove(0);
      mailbox.poll();
      boolean isOver = i % 2 == 0 ? call.isOverAtOnce() : !call.told() && call.settled();
      assertThat(isOver).isTrue();
      admission.giveBack(call);
    }
  }

  /**
   * Asserts that a flood fills the limit, but leaves a fifth free after another caller has been
   * refused once.
   */
  private void floodLeavesRoom(
      String bound, int fit, Supplier<@Nullable Refusal> floods, Supplier<@Nullable Refusal> asks) {
    assertThat(flood(floods)).isEqualTo(bound);
    assertThat(taken).hasSize(fit);
    assertThat(asks.get()).isNotNull();

    for (int i = 0; i < fit; i++) {
      endOldest(1);
      assertThat(flood(floods)).isEqualTo("fair share of " + bound);
    }

    assertThat(taken).hasSize(fit * 4 / 5);
    assertThat(asks.get()).isNull();
    assertThat(asks.get()).isNull();
    endOldest(taken.size());
    assertThat(admission.chargedCallers()).isZero();
    assertThat(admission.pendingBytes()).isZero();
  }

  @Test
  void proposalsOfAConnectionAreSharedWhateverItsSessions() {
    node(MANY, 100, MANY, MANY);
    AtomicLong sessions = new AtomicLong(1);

    floodLeavesRoom(
        "maxPendingProposals",
        100,
        () -> propose(flooder, sessions.incrementAndGet(), 1),
        () -> propose(asker, 1, 1));
  }

  @Test
  void aSessionIsOneCallerWhateverItsConnections() {
    node(MANY, 100, MANY, MANY);

    assertThat(flood(() -> propose(connection(), 7, 1)))
        .isEqualTo("fair share of maxPendingProposals");
    assertThat(propose(asker, 8, 1)).isNull();
  }

  @Test
  void allThatThisNodeAsksWithoutASessionIsOneCaller() {
    node(MANY, 100, MANY, MANY);

    floodLeavesRoom(
        "maxPendingProposals", 100, () -> propose(null, 0, 1), () -> propose(null, 7, 1));
  }

  @Test
  void readsAreShared() {
    node(MANY, MANY, MANY, 100);

    floodLeavesRoom("maxWaitingReads", 100, () -> read(flooder), () -> read(null));
  }

  @Test
  void bytesAreSharedByProposalsAndReads() {
    node(MANY, MANY, 100 * new Written(flooder, 7).heldBytes(), MANY);

    floodLeavesRoom("maxUncommittedBytes", 100, () -> propose(flooder, 7, 1), () -> read(asker));
  }

  @Test
  void theMailboxIsShared() {
    node(100, MANY, MANY, MANY);

    floodLeavesRoom("maxMailboxItems", 100, () -> propose(flooder, 7, 1), () -> read(asker));
  }

  @Test
  void anEmptyMailboxTakesTheCallOfWhoHoldsOthers() {
    node(1, MANY, MANY, MANY);

    for (ReplyBuffer caller : List.of(flooder, asker, flooder, asker)) {
      assertThat(propose(caller, 0, 1)).isNull();
      mailbox.poll();
    }
  }

  @Test
  void aProposalThatIsForgottenAtItsDeadlineCountsInNoShare() {
    node(1, MANY, MANY, MANY);
    assertThat(propose(flooder, 7, 1)).isNull();
    PendingProposals pending = new PendingProposals();
    pending.add(new EntryId(1, 1), List.of((Proposal) taken.get(0)));
    assertThat(admission.chargedCallers()).isPositive();

    pending.expire(taken.get(0).deadlineNanos, new CompletionBatch(admission));

    assertThat(admission.chargedCallers()).isZero();
  }

  @Test
  void theTimeOfTheStateMachineIsShared() {
    node(MANY, MANY, MANY, MANY);
    admission.pace().begins(0);
    admission.pace().applied(8, 8, 80_000_000); // 10 ms each; the backlog limit is 500 ms

    floodLeavesRoom(
        "applyBacklogMillis", 50, () -> propose(flooder, 7, 1), () -> propose(asker, 8, 1));
  }

  @Test
  void twoHundredThatFloodLeaveRoomForOneThatAsks() {
    node(MANY, 2_000, MANY, MANY);
    List<ReplyBuffer> flooders =
        Stream.generate(FairShareLimiterTest::connection).limit(200).toList();

    for (int round = 1; round <= 100; round++) {
      endOldest(taken.size() / 20);
      flooders.forEach(one -> flood(() -> propose(one, 0, 1)));

      assertThat(admission.pendingProposals()).isGreaterThanOrEqualTo(1_600);
      if (round > 40 && round % 10 == 0) {
        assertThat(propose(asker, 0, 1)).isNull();
      }
    }
  }

  @Test
  void aFirstBatchDoesNotTakeAllAndWhatIsRefusedHoldsNothing() {
    node(MANY, 100, MANY, MANY);
    propose(asker, 8, 60);
    endOldest(60);

    assertThat(propose(flooder, 7, 81))
        .isEqualTo(new Refusal.Overloaded("fair share of maxPendingProposals", 100, 0));
    assertThat(admission.chargedCallers()).isZero();
    assertThat(admission.pendingBytes()).isZero();
    assertThat(propose(flooder, 7, 80)).isNull();
  }

  @Test
  void whoIsAloneAgainHasTheWholeBound() {
    node(MANY, 100, MANY, MANY);
    propose(asker, 8, 60);
    endOldest(60);

    now.addAndGet(10 * SECOND + 1);

    assertThat(flood(() -> propose(flooder, 7, 1))).isEqualTo("maxPendingProposals");
    assertThat(taken).hasSize(100);
  }

  @Test
  void nobodyIsCountedWhileTheNodeIsNotCrowded() {
    node(MANY, 100, MANY, MANY);

    propose(flooder, 7, 49);
    propose(asker, 8, 1);

    assertThat(admission.chargedCallers()).isZero();
  }

  private static final class Written extends Proposal {
    Written(@Nullable ReplyBuffer connection, long session) {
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

  private static final class Read extends Query {
    Read(@Nullable ReplyBuffer connection) {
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
