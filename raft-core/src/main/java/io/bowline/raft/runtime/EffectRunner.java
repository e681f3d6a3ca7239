package io.bowline.raft.runtime;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Refusal;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Does what the core decided, in order, and decides nothing. What the effects of a step answer at
 * once (entries cut from memory) comes out of {@link #nextAnswer} before anything else is stepped.
 */
final class EffectRunner {
  final Resting resting;
  private final Outbox outbox;
  private final SnapshotTransfer transfer;
  private final DiskWriter writer;
  private final TailCache tail;
  private final ApplyPipeline apply;
  private final LogProgress progress;
  private final AppendTimes times;
  private final PendingProposals pending;
  private final PendingReads reads;
  private final MemberReads memberReads;
  private final HeldProposals held;
  private final Outcomes outcomes;
  private final Alarm wake;
  private final LoopListener listener;
  private final ArrayDeque<Input> answers = new ArrayDeque<>();

  /** {@code wake} has the core stepped with {@link Input.Wake}. */
  EffectRunner(
      Outbox outbox,
      SnapshotTransfer transfer,
      DiskWriter writer,
      ApplyPipeline apply,
      SharedParts shared,
      Alarm wake,
      Resting resting,
      LoopListener listener) {
    this.resting = resting;
    this.outbox = outbox;
    this.transfer = transfer;
    this.writer = writer;
    this.tail = shared.tail;
    this.apply = apply;
    this.progress = new LogProgress(writer, apply, tail, shared.metrics);
    this.times = shared.appendTimes;
    this.pending = shared.pending;
    this.reads = shared.reads;
    this.memberReads = shared.memberReads;
    this.held = shared.held;
    this.outcomes = shared.outcomes;
    this.wake = wake;
    this.listener = listener;
  }

  /**
   * Runs the effects of one step.
   *
   * @param brought what came with its input
   * @return why the proposals among that were refused; null if they were not
   */
  @Nullable Refusal run(List<Effect> effects, Brought brought) {
    Refusal refusal = null;
    for (int i = 0; i < effects.size(); i++) {
      Effect effect = effects.get(i);
      if (effect instanceof Effect.Refuse refuse && isOf(refuse, brought)) {
        refusal = refuse.refusal();
      } else {
        run(effect, brought);
      }
    }
    return refusal;
  }

  private static boolean isOf(Effect.Refuse refuse, Brought brought) {
    return brought instanceof Brought.Proposed proposed && proposed.ticket() == refuse.ticket();
  }

  /** The most frequent ones first. */
  private void run(Effect effect, Brought brought) {
    if (effect instanceof Effect.SendEntries ask) {
      Input answer = outbox.send(ask);
      if (answer != null) {
        answers.add(answer);
      }
    } else if (effect instanceof Effect.Append append) {
      write(append.write(), entries(append, brought));
    } else if (effect instanceof Effect.Send send) {
      outbox.send(send);
    } else if (effect instanceof Effect.Commit commit) {
      progress.committed(commit.index());
      times.committed(commit.index());
    } else if (effect instanceof Effect.WakeAt at) {
      wake.by(at.deadlineNanos());
    } else if (effect instanceof Effect.ReadsReady ready) {
      if (!memberReads.confirmed(ready.ticket(), ready.index())) {
        apply.read(new WaitingReads.Ready(reads.confirm(ready.ticket()), ready.index()));
      }
    } else if (effect instanceof Effect.Refuse refuse) {
      memberReads.refused(refuse.ticket());
      reads.refuse(refuse.ticket(), refuse.refusal(), outcomes);
    } else if (effect instanceof Effect.SaveBallot save) {
      outbox.term(save.term());
      writer.saveBallot(save.write(), new Ballot(save.term(), save.votedFor()));
    } else if (effect instanceof Effect.AppendOwn own) {
      write(own.write(), OwnEntries.encode(own));
    } else if (effect instanceof Effect.SendSnapshot ask) {
      transfer.send(ask);
    } else if (effect instanceof Effect.StoreSnapshot store
        && brought instanceof Brought.Chunk came) {
      transfer.store(store, came.chunk());
    } else if (effect instanceof Effect.InstallSnapshot install) {
      tail.forget();
      writer.beginBehind(install.write(), install.meta());
    } else {
      tell(effect);
    }
  }

  /** The effects that only tell others. */
  private void tell(Effect effect) {
    if (effect instanceof Effect.RoleChanged change) {
      outbox.roleChanged(change);
      times.forget();
      listener.roleChanged(change);
    } else if (effect instanceof Effect.MembershipChanged change) {
      listener.membershipChanged(change);
    } else if (effect instanceof Effect.MembersAnswered answer) {
      listener.membersAnswered(answer);
    } else if (effect instanceof Effect.MembershipCommitted committed) {
      listener.membershipCommitted(committed);
    } else if (effect instanceof Effect.Watched watched) {
      reads.take(watched.ticket()).forEach(watch -> outcomes.answer(watch, apply.lastApplied()));
    } else if (effect instanceof Effect.HandsOver handOver) {
      held.hold(handOver.why() != null);
      listener.handsOver(handOver.why());
    } else if (effect instanceof Effect.Transferred answer) {
      listener.transferred(answer);
    } else if (effect instanceof Effect.CatchingUp news) {
      listener.catchingUp(news);
    } else if (effect instanceof Effect.LookFor sought) {
      listener.lookFor(sought.nodes());
    } else if (effect instanceof Effect.Rests rest) {
      resting.begin(rest);
    } else if (effect instanceof Effect.Stirs) {
      resting.end();
    } else if (effect instanceof Effect.Reset reset) {
      listener.reset(reset);
    } else if (effect instanceof Effect.Unhealthy unhealthy) {
      listener.unhealthy(unhealthy.reason());
    } else {
      throw new AssertionError("no rule for effect " + effect);
    }
  }

  private EntryBatch entries(Effect.Append append, Brought brought) {
    if (brought instanceof Brought.Received received) {
      return received.last(append.count());
    }
    if (!(brought instanceof Brought.Proposed proposed)
        || proposed.proposals().size() != append.count()) {
      throw new IllegalStateException("nothing to append for " + append);
    }
    EntryBatch batch =
        OwnEntries.encode(proposed.proposals(), append.first(), append.replicatedTime());
    times.appended(append.first().index(), proposed.proposals());
    pending.add(append.first(), proposed.proposals());
    return batch;
  }

  private void write(long number, EntryBatch batch) {
    tail.append(batch);
    writer.append(number, batch);
  }

  /** What the last effects answered at once; null if nothing is left. */
  @Nullable Input nextAnswer() {
    return answers.poll();
  }

  /** All writes up to that one are durable: what waited for them leaves. */
  void written(long write) {
    outbox.durable(write);
  }

  /** Entries that a slow peer needs were read; the answer, or null if they are not wanted. */
  @Nullable Input readBack(Mailbox.ReadBack back) {
    return outbox.isWanted(back.ask()) ? outbox.send(back.ask(), back.entries()) : null;
  }

  /** A part of a snapshot was read for a peer; the answer, or null if it is not wanted. */
  @Nullable Input send(Mailbox.SnapshotPart part) {
    return outbox.send(part);
  }

  /** They cannot be read: followers would starve as long as this node leads. */
  void readFailed(Mailbox.ReadFailed failed) {
    if (outbox.isWanted(failed.ask())) {
      listener.readFailed(failed.ask().firstIndex(), failed.cause());
    }
  }

  /** The core begins with so much committed: what a snapshot stands for. */
  void begins(long commitIndex) {
    progress.committed(commitIndex);
  }

  /** This node's own log is durable up to there, as its entries are now. */
  void durable(long index) {
    progress.durable(index);
    times.durable(index);
  }

  /** At the end of a turn; the index up to which entries may be applied. */
  long tellProgress() {
    return progress.tell(outbox.leads());
  }

  /** The node ends: nothing leaves any more. */
  void stop() {
    wake.cancel();
    outbox.stop();
    resting.stop();
    transfer.stop();
    answers.clear();
  }
}
