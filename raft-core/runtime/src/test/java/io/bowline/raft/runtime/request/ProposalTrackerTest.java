package io.bowline.raft.runtime.request;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.log.TailCacheTest;
import io.bowline.raft.runtime.observe.RecordedMetrics;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProposalTrackerTest {
  private static final long SECOND = 1_000_000_000;
  private static final Payload LARGE = Payload.of(new byte[1 << 17]);

  private final PendingProposals pending = new PendingProposals();
  private final CompletionBatch outcomes =
      new CompletionBatch(new AdmissionControl(AdmissionControlTest.CONFIG, () -> 0));
  private final ProposalTracker tracker =
      new ProposalTracker(
          pending,
          outcomes,
          () -> 1,
          new DeadlineTimer(new ManualEnvironment(), _ -> {}, () -> {}),
          RecordedMetrics.reportingTo(new RecordedMetrics()),
          new ProposalBatcher(new AtomicInteger()),
          () -> {});

  @Test
  void expiredRetriesOfLargeCommandsStartTheQueueLimitForTheirClient() {
    append(1, commands(1, 1, 60 * SECOND));
    append(2, commands(2, 41, 8 * SECOND));
    // The first entry takes three seconds, so the backlog predicts a wait of six.
    pending.claim(TailCacheTest.batch(1, 1, 1), outcomes);
    tracker.add(commands(2, 41, 8 * SECOND));
    assertThat(tracker.nextBatch(3 * SECOND)).as("the retries join their attempts").isNull();

    tracker.expire(8 * SECOND);

    tracker.add(commands(42, 42, 16 * SECOND));
    assertThat(tracker.nextBatch(8 * SECOND)).as("a command with as much time").isNull();
    tracker.add(commands(43, 43, 19 * SECOND));
    assertThat(tracker.nextBatch(8 * SECOND)).as("a command with more time").isNotNull();
  }

  private void append(long firstIndex, List<Proposal> proposals) {
    tracker.add(proposals);
    tracker.onAppended(
        new EntryId(firstIndex, 1), requireNonNull(tracker.nextBatch(0)).proposals());
    tracker.onBatchStepped(null);
  }

  private static List<Proposal> commands(long first, long last, long deadlineNanos) {
    return LongStream.rangeClosed(first, last)
        .mapToObj(sequence -> command(sequence, deadlineNanos))
        .toList();
  }

  private static Proposal command(long sequence, long deadlineNanos) {
    SessionHeader session = new SessionHeader(1, new SessionKey(1, 2), sequence, 1);
    ReplyBuffer replies = new ReplyBuffer(new RecordedReplies());
    return new Proposal(EntryType.SESSION_COMMAND, session, LARGE, deadlineNanos, replies) {
      @Override
      protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {}

      @Override
      protected void refused(Refusal refusal) {}

      @Override
      protected void unknown(String reason) {}
    };
  }
}
