package io.bowline.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.log.TailCacheTest;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.RecordedMetrics;
import io.bowline.raft.runtime.request.AdmissionControl;
import io.bowline.raft.runtime.request.AdmissionControlTest;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.storage.directory.Entries;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class MailboxTest {
  private static final NodeId LEADER = NodeId.of("n1");
  private static final Incarnation SENDER = Incarnation.draw(new SplittableRandom(1));

  private final TailCache tail = new TailCache(0);
  private final AdmissionControl admission =
      new AdmissionControl(AdmissionControlTest.CONFIG, () -> 0);
  private final Mailbox mailbox =
      new Mailbox(
          AdmissionControlTest.CONFIG,
          admission,
          new ReceiveBudget(Long.MAX_VALUE),
          tail::undurableBytes,
          () -> {},
          () -> {});

  private static Mailbox.Received entries(EntryBatch batch) {
    return new Mailbox.Received(
        new Message.AppendEntries(LEADER, 1, 1, new EntryId(0, 0), batch, 0), SENDER);
  }

  @Test
  void limitsBytesOfQueuedEntries() {
    EntryBatch batch = TailCacheTest.batch(1, 30, 1);
    int taken = 0;
    while (mailbox.offer(entries(batch))) {
      taken++;
    }

    assertThat(taken)
        .isEqualTo((int) (AdmissionControlTest.CONFIG.maxReceivedBytes() / batch.byteLength()));
    assertThat(mailbox.offer(new Mailbox.Received(new Message.VoteReply(LEADER, 1, true), SENDER)))
        .isTrue();
    mailbox.poll();
    assertThat(mailbox.offer(entries(batch))).isTrue();
  }

  @Test
  void acceptsEntriesExactlyUpToByteLimit() {
    int half = (int) AdmissionControlTest.CONFIG.maxReceivedBytes() / 2 - Frame.HEADER_BYTES;
    assertThat(mailbox.offer(entries(Entries.batch(1, 1, 1, half)))).isTrue();

    assertThat(mailbox.offer(entries(Entries.batch(2, 1, 1, half + 1)))).isFalse();
    assertThat(mailbox.offer(entries(Entries.batch(2, 1, 1, half)))).isTrue();
  }

  @Test
  void acceptsProposalsExactlyUpToItemLimit() {
    RuntimeConfig config = AdmissionControlTest.config(2);
    Mailbox small =
        new Mailbox(
            config,
            new AdmissionControl(config, () -> 0),
            new ReceiveBudget(Long.MAX_VALUE),
            tail::undurableBytes,
            () -> {},
            () -> {});

    for (int i = 0; i < 2; i++) {
      assertThat(small.offer(new Mailbox.Proposals(List.of(new NoOpProposal()), 0))).isNull();
    }
    assertThat(small.offer(new Mailbox.Proposals(List.of(new NoOpProposal()), 0)))
        .isEqualTo(new Refusal.Overloaded("maxMailboxItems", 2, 2));
  }

  private static final class NoOpProposal extends Proposal {
    NoOpProposal() {
      super(EntryType.COMMAND, null, Payload.EMPTY, 0, null);
    }

    @Override
    protected void committed(long index, @Nullable Object reply, @Nullable Payload encoded) {}

    @Override
    protected void refused(Refusal refusal) {}

    @Override
    protected void unknown(String reason) {}
  }

  /// A batch larger than the mailbox limit could never be submitted unless an empty mailbox
  /// accepted it.
  @Test
  void emptyMailboxAcceptsOversizedBatch() {
    RuntimeConfig config = AdmissionControlTest.config(2);
    Mailbox small =
        new Mailbox(
            config,
            new AdmissionControl(config, () -> 0),
            new ReceiveBudget(Long.MAX_VALUE),
            tail::undurableBytes,
            () -> {},
            () -> {});
    List<NoOpProposal> three = List.of(new NoOpProposal(), new NoOpProposal(), new NoOpProposal());

    assertThat(small.offer(new Mailbox.Proposals(three, 0))).isNull();
    assertThat(small.offer(new Mailbox.Proposals(List.of(new NoOpProposal()), 0)))
        .isEqualTo(new Refusal.Overloaded("maxMailboxItems", 2, 3));
  }

  @Test
  void entriesAwaitingFsyncCountTowardsTheByteLimit() {
    EntryBatch large = TailCacheTest.batch(1, 240, 1);
    assertThat(mailbox.offer(entries(large))).isTrue();
    mailbox.poll();
    tail.append(large);

    assertThat(mailbox.offer(entries(TailCacheTest.batch(241, 240, 1)))).isFalse();
    tail.setDurableIndex(240);
    assertThat(mailbox.offer(entries(TailCacheTest.batch(241, 240, 1)))).isTrue();
  }

  @Test
  void eachDroppedMessageIsCountedOnceInTheMetrics() {
    RecordedMetrics sink = new RecordedMetrics();
    NodeMetrics metrics = RecordedMetrics.reportingTo(sink);
    tail.append(TailCacheTest.batch(1, 240, 1));
    admission.publishMetrics(metrics);
    assertThat(sink.calls).isZero();

    for (int again = 0; again < 2; again++) {
      assertThat(mailbox.offer(entries(TailCacheTest.batch(241, 240, 1)))).isFalse();
    }
    admission.publishMetrics(metrics);
    admission.publishMetrics(metrics);
    assertThat(sink.values).containsEntry("bowline.messages.dropped.total", 2L);
    assertThat(sink.calls).isOne();
  }

  @Test
  void overwrittenEntriesNoLongerCountAsAwaitingFsync() {
    tail.append(TailCacheTest.batch(1, 240, 1));
    tail.append(TailCacheTest.batch(1, 1, 2));

    assertThat(tail.undurableBytes()).isEqualTo(TailCacheTest.batch(1, 1, 2).byteLength());
    tail.setDurableIndex(1);
    assertThat(tail.undurableBytes()).isZero();
  }

  private Mailbox sharing(ReceiveBudget budget, TailCache cache) {
    return new Mailbox(
        AdmissionControlTest.CONFIG, admission, budget, cache::undurableBytes, () -> {}, () -> {});
  }

  @Test
  void groupsShareOneBudgetAndABacklogGetsOnlyHalfOfIt() {
    EntryBatch batch = TailCacheTest.batch(1, 10, 1);
    ReceiveBudget budget = new ReceiveBudget(4L * batch.byteLength());
    Mailbox stalled = sharing(budget, tail);
    assertThat(stalled.offer(entries(batch))).isTrue();
    assertThat(sharing(budget, tail).offer(entries(batch))).isTrue();

    assertThat(stalled.offer(entries(batch))).isFalse();
    assertThat(sharing(budget, tail).offer(entries(batch))).isTrue();
    assertThat(sharing(budget, tail).offer(entries(batch))).isTrue();
    assertThat(sharing(budget, tail).offer(entries(batch))).isFalse();
  }

  @Test
  void snapshotWindowShrinksAsOtherGroupsUseTheBudgetButStaysPositive() {
    EntryBatch batch = TailCacheTest.batch(1, 1, 1);
    ReceiveBudget budget = new ReceiveBudget(4L * batch.byteLength());
    Mailbox receiver = sharing(budget, tail);
    assertThat(receiver.snapshotWindow()).isEqualTo(2L * batch.byteLength());

    assertThat(sharing(budget, tail).offer(entries(batch))).isTrue();
    assertThat(receiver.snapshotWindow()).isEqualTo(batch.byteLength());

    assertThat(sharing(budget, tail).offer(entries(batch))).isTrue();
    assertThat(receiver.snapshotWindow()).isOne();
  }

  @Test
  void hostBudgetIsHeldUntilEntriesAreDurableOrTheNodeStops() {
    ReceiveBudget budget = new ReceiveBudget(1);
    Mailbox alone = sharing(budget, tail);
    EntryBatch second = TailCacheTest.batch(11, 10, 1);
    for (EntryBatch batch : List.of(TailCacheTest.batch(1, 10, 1), second)) {
      assertThat(alone.offer(entries(batch))).isTrue();
      alone.poll();
      tail.append(batch);
    }

    tail.setDurableIndex(10);
    alone.releaseHandledBytes(false);
    assertThat(budget.usedBytes()).isEqualTo(second.byteLength());
    alone.releaseHandledBytes(true);
    assertThat(budget.usedBytes()).isZero();
  }
}
