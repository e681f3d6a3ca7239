package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.runtime.log.TailCacheTest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PendingProposalsTest {
  private final List<String> results = new ArrayList<>();
  private final PendingProposals pending = new PendingProposals();
  private final AdmissionControl admission =
      new AdmissionControl(AdmissionControlTest.CONFIG, () -> 0);
  private final CompletionBatch outcomes = new CompletionBatch(admission);

  private final class RecordingProposal extends Proposal {
    private final String name;

    RecordingProposal(String name, long deadlineNanos) {
      this(name, deadlineNanos, null);
    }

    RecordingProposal(String name, long deadlineNanos, @Nullable ReplyBuffer replies) {
      super(EntryType.COMMAND, null, Payload.EMPTY, deadlineNanos, replies);
      this.name = name;
    }

    /// Creates an attempt of a large command in a session.
    RecordingProposal(long session, long sequence) {
      this(session, sequence, Long.MAX_VALUE);
    }

    RecordingProposal(long session, long sequence, long deadlineNanos) {
      super(
          EntryType.SESSION_COMMAND,
          new SessionHeader(session, new SessionKey(1, 2), sequence, 1),
          Payload.of(new byte[1 << 17]),
          deadlineNanos,
          null);
      this.name = "large";
    }

    @Override
    protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {
      results.add(name + " committed at " + index);
    }

    @Override
    protected void refused(Refusal refusal) {
      results.add(name + " " + refusal);
    }

    @Override
    protected void unknown(String reason) {
      results.add(name + " unknown");
    }
  }

  private RecordingProposal proposal(String name) {
    return new RecordingProposal(name, Long.MAX_VALUE);
  }

  private List<String> deliverResults() {
    outcomes.deliver(Runnable::run);
    return results;
  }

  @Test
  void retryOfALargeCommandTakesThePlaceOfItsEarlierAttempt() {
    RecordingProposal small = proposal("small");
    RecordingProposal attempt = new RecordingProposal(1, 7);
    RecordingProposal retry = new RecordingProposal(1, 7);
    pending.add(new EntryId(5, 2), List.of(small, attempt));
    assertThat(pending.claim(TailCacheTest.batch(5, 1, 2), outcomes)).containsExactly(small);

    assertThat(pending.replaceAttempt(retry, 2)).isSameAs(attempt);

    assertThat(pending.claim(TailCacheTest.batch(6, 1, 2), outcomes)).containsExactly(retry);
  }

  @Test
  void retryOfALargeCommandTakesThePlaceOfAnAttemptThatTimedOut() {
    RecordingProposal attempt = new RecordingProposal(1, 7, 100);
    RecordingProposal retry = new RecordingProposal(1, 7, 300);
    pending.add(new EntryId(5, 2), List.of(attempt));
    pending.expire(100, outcomes, _ -> {});
    pending.expire(200, outcomes, _ -> {});

    assertThat(pending.replaceAttempt(retry, 2)).isSameAs(attempt);

    assertThat(pending.expire(200, outcomes, _ -> {})).isEqualTo(300);
    assertThat(pending.claim(TailCacheTest.batch(5, 1, 2), outcomes)).containsExactly(retry);
  }

  @Test
  void retryReplacesNoOtherCommandAndNoAttemptThatIsOldOrBeingApplied() {
    pending.add(new EntryId(5, 2), List.of(new RecordingProposal(1, 7)));

    assertThat(pending.replaceAttempt(new RecordingProposal(1, 8), 2)).isNull();
    assertThat(pending.replaceAttempt(new RecordingProposal(3, 7), 2)).isNull();
    assertThat(pending.replaceAttempt(new RecordingProposal(1, 7), 3)).isNull();
    pending.claim(TailCacheTest.batch(5, 1, 2), outcomes);
    assertThat(pending.replaceAttempt(new RecordingProposal(1, 7), 2)).isNull();
  }

  @Test
  void matchesAppliedEntriesToProposals() {
    RecordingProposal a = proposal("a");
    RecordingProposal b = proposal("b");
    RecordingProposal c = proposal("c");
    pending.add(new EntryId(5, 2), List.of(a, b));
    pending.add(new EntryId(7, 2), List.of(c));

    assertThat(pending.claim(TailCacheTest.batch(4, 2, 2), outcomes)).containsExactly(null, a);
    assertThat(pending.claim(TailCacheTest.batch(6, 2, 2), outcomes)).containsExactly(b, c);
    assertThat(deliverResults()).isEmpty();
  }

  @Test
  void applyingAHigherTermEntryRefusesPendingProposalsOfOlderTerms() {
    pending.add(new EntryId(5, 2), List.of(proposal("a"), proposal("b")));

    pending.claim(TailCacheTest.batch(5, 1, 3), outcomes);

    assertThat(deliverResults())
        .containsExactly("a " + new Refusal.Overwritten(), "b " + new Refusal.Overwritten());
  }

  @Test
  void olderTermEntryAtSameIndexLeavesProposalPending() {
    pending.add(new EntryId(5, 4), List.of(proposal("later")));

    assertThat(pending.claim(TailCacheTest.batch(5, 1, 3), outcomes)).isNull();
    assertThat(deliverResults()).isEmpty();
  }

  @Test
  void proposalOverwrittenByAnOlderTermIsRefusedOnceAHigherTermCommits() {
    pending.add(new EntryId(5, 4), List.of(proposal("under term 3"), proposal("under term 5")));

    pending.claim(TailCacheTest.batch(5, 1, 3), outcomes);
    pending.claim(TailCacheTest.batch(6, 1, 5), outcomes);

    assertThat(deliverResults())
        .containsExactly(
            "under term 3 " + new Refusal.Overwritten(),
            "under term 5 " + new Refusal.Overwritten());
  }

  @Test
  void committedProposalIsNotRefusedWhenAHigherTermEntryFollows() {
    RecordingProposal done = proposal("done");
    pending.add(new EntryId(5, 4), List.of(done, proposal("lost")));

    pending.claim(TailCacheTest.batch(5, 1, 4), outcomes);
    outcomes.committed(done, 5, "reply", null);
    pending.claim(TailCacheTest.batch(6, 1, 5), outcomes);

    assertThat(deliverResults())
        .containsExactly("done committed at 5", "lost " + new Refusal.Overwritten());
  }

  @Test
  void expiresOnlyOverdueProposals() {
    pending.add(
        new EntryId(1, 1),
        List.of(new RecordingProposal("early", 10), new RecordingProposal("late", 20)));

    long next = pending.expire(10, outcomes, _ -> {});

    assertThat(next).isEqualTo(20);
    assertThat(deliverResults()).containsExactly("early unknown");
  }

  @Test
  void expiredProposalIsNotCompletedTwice() {
    RecordingProposal early = new RecordingProposal("early", 10);
    pending.add(new EntryId(1, 1), List.of(early));
    pending.expire(10, outcomes, _ -> {});

    pending.claim(TailCacheTest.batch(1, 1, 1), outcomes);
    outcomes.committed(early, 1, "reply", null);

    assertThat(deliverResults()).containsExactly("early unknown");
  }

  /// Counts the proposals against the node's request limits, as happens when real proposals are
  /// queued.
  private List<RecordingProposal> admitted(RecordingProposal... proposals) {
    admission.admitProposals(proposals.length, proposals.length * (long) Frame.HEADER_BYTES);
    return List.of(proposals);
  }

  private String reservedCapacity() {
    return admission.pendingProposals() + " of " + admission.pendingBytes() + " bytes";
  }

  @Test
  void releasesCapacityOnceAfterApplyAndNotification() {
    RecordingProposal a = proposal("a");
    RecordingProposal b = proposal("b");
    pending.add(new EntryId(1, 1), admitted(a, b));

    pending.claim(TailCacheTest.batch(1, 1, 1), outcomes);
    outcomes.committed(a, 1, "reply", null);
    pending.onApplied(new EntryId(1, 1), outcomes);
    deliverResults();
    assertThat(reservedCapacity()).isEqualTo("1 of 40 bytes");

    pending.claim(TailCacheTest.batch(2, 1, 1), outcomes);
    outcomes.committed(b, 2, "reply", null);
    deliverResults();
    assertThat(reservedCapacity()).isEqualTo("1 of 40 bytes");
    pending.onApplied(new EntryId(2, 1), outcomes);
    deliverResults();
    assertThat(reservedCapacity()).isEqualTo("0 of 0 bytes");
  }

  @Test
  void proposalCanExpireWhileBeingApplied() {
    RecordingProposal a = new RecordingProposal("a", 10);
    pending.add(new EntryId(1, 1), admitted(a));
    pending.claim(TailCacheTest.batch(1, 1, 1), outcomes);

    pending.expire(10, outcomes, _ -> {});
    outcomes.committed(a, 1, "reply", null);
    pending.onApplied(new EntryId(1, 1), outcomes);

    assertThat(deliverResults()).containsExactly("a unknown");
    assertThat(reservedCapacity()).isEqualTo("0 of 0 bytes");
  }

  @Test
  void expiredProposalHoldsCapacityUntilApplied() {
    pending.add(
        new EntryId(1, 1),
        admitted(new RecordingProposal("a", 10), new RecordingProposal("b", 10)));
    pending.expire(10, outcomes, _ -> {});
    deliverResults();
    assertThat(reservedCapacity()).isEqualTo("2 of 80 bytes");

    assertThat(pending.claim(TailCacheTest.batch(1, 1, 1), outcomes)).isNull();
    pending.onApplied(new EntryId(1, 1), outcomes);
    pending.claim(TailCacheTest.batch(2, 1, 1), outcomes);
    pending.onApplied(new EntryId(2, 1), outcomes);

    deliverResults();
    assertThat(reservedCapacity()).isEqualTo("0 of 0 bytes");
  }

  @Test
  void timeoutOfAPartlyAppliedBatchFreesEachProposalsCapacityOnlyOnce() {
    RecordingProposal a = new RecordingProposal("a", 10);
    pending.add(new EntryId(1, 1), admitted(a, new RecordingProposal("b", 10)));
    pending.claim(TailCacheTest.batch(1, 1, 1), outcomes);
    outcomes.committed(a, 1, "reply", null);
    pending.onApplied(new EntryId(1, 1), outcomes);

    pending.expire(10, outcomes, _ -> {});
    pending.claim(TailCacheTest.batch(2, 1, 1), outcomes);
    pending.onApplied(new EntryId(2, 1), outcomes);

    assertThat(deliverResults()).containsExactly("a committed at 1", "b unknown");
    assertThat(reservedCapacity()).isEqualTo("0 of 0 bytes");
  }

  @Test
  void overwrittenProposalsReleaseCapacity() {
    pending.add(new EntryId(5, 2), admitted(proposal("a"), proposal("b")));

    pending.claim(TailCacheTest.batch(5, 1, 3), outcomes);
    pending.onApplied(new EntryId(5, 3), outcomes);

    deliverResults();
    assertThat(reservedCapacity()).isEqualTo("0 of 0 bytes");
  }

  @Test
  void proposalsCoveredBySnapshotCompleteAsUnknown() {
    pending.add(new EntryId(5, 2), List.of(proposal("a"), proposal("b"), proposal("behind")));
    pending.add(new EntryId(8, 4), List.of(proposal("later")));

    pending.onSnapshotRestored(new EntryId(6, 3), outcomes);

    assertThat(deliverResults())
        .containsExactly("a unknown", "b unknown", "behind " + new Refusal.Overwritten());
  }

  @Test
  void proposalBeyondAnInstalledSnapshotOfTheSameTermStaysPending() {
    RecordingProposal c = proposal("c");
    pending.add(new EntryId(5, 2), List.of(proposal("a"), proposal("b"), c));

    pending.onSnapshotRestored(new EntryId(6, 2), outcomes);
    assertThat(deliverResults()).containsExactly("a unknown", "b unknown");

    assertThat(pending.claim(TailCacheTest.batch(7, 1, 2), outcomes)).containsExactly(c);
  }

  @Test
  void timeoutBetweenReplyAndEndOfApplyBatchDoesNotFreeCapacityTwice() {
    RecordingProposal remote =
        new RecordingProposal("a", 10, new ReplyBuffer(new RecordedReplies()));
    pending.add(new EntryId(1, 1), admitted(remote));
    pending.claim(TailCacheTest.batch(1, 1, 1), outcomes);
    outcomes.committed(remote, 1, "reply", null);

    pending.expire(10, outcomes, _ -> {});
    pending.onApplied(new EntryId(1, 1), outcomes);

    assertThat(deliverResults()).containsExactly("a committed at 1");
    assertThat(reservedCapacity()).isEqualTo("0 of 0 bytes");
  }
}
