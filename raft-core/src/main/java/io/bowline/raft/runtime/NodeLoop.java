package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The raft stage: drains the mailbox and steps the core. Never blocks; what waits is one batch, and
 * all proposals of a batch are one input. A step that throws is the last one, and the end of the
 * node comes before all that waits.
 */
final class NodeLoop extends Actor {
  private static final int MAX_ITEMS_PER_TURN = 1024;
  private static final long MAX_BYTES_PER_TURN = 4 << 20;

  private final NodeEnvironment environment;
  private final Mailbox mailbox;
  private final Calls calls;
  private final LoopListener listener;
  private final CoreStatus before;

  /** What our own stages said before there was a core: nobody has written or heard anything yet. */
  private final List<Input> early = new ArrayList<>();

  /** Null until the founding is complete: nobody steps before (identity 6). */
  private @Nullable RunningCore core;

  private long now;
  private volatile @Nullable Runnable ending;
  private @Nullable Refusal stoppedBecause;

  NodeLoop(
      NodeEnvironment environment,
      CoreStatus before,
      ApplyPipeline apply,
      SharedParts shared,
      LoopListener listener) {
    super(environment.executor(NodeEnvironment.Stage.RAFT));
    this.environment = environment;
    this.mailbox = shared.mailbox;
    this.listener = listener;
    this.before = before;
    this.calls = new Calls(environment, shared, apply, task -> task(task));
  }

  /** Raft stage, once: from now on this core is stepped. */
  void begin(RunningCore founded) {
    if (stoppedBecause == null) {
      core = founded;
      founded.runner().resting.end();
      passTime();
      early.forEach(input -> step(input, Brought.NOTHING));
      early.clear();
    }
  }

  // ---- a turn

  @Override
  boolean hasWork() {
    return !mailbox.isEmpty() || ending != null;
  }

  @Override
  void turn() {
    now = environment.nanoTime();
    endIfDue();
    long bytes = 0;
    for (int items = 0;
        items < MAX_ITEMS_PER_TURN && bytes < MAX_BYTES_PER_TURN && ending == null;
        items++) {
      Mailbox.Item item = mailbox.poll();
      if (item == null) {
        break;
      }
      bytes += take(item);
    }
    if (ending != null) {
      return; // what was taken ends with it
    }
    propose();
    read();
    if (core != null && stoppedBecause == null) {
      long applicable = core.turned(now);
      calls.applicable(applicable);
      listener.turned(now, applicable);
    }
    calls.deliver();
  }

  private void endIfDue() {
    Runnable end = ending;
    if (end != null) {
      ending = null;
      end.run();
    }
  }

  /** Handles it, or gathers it; says how many bytes it brought. */
  private long take(Mailbox.Item item) {
    if (item instanceof Mailbox.Proposals more) {
      calls.add(more);
      return more.bytes();
    } else if (item instanceof Mailbox.Queries more) {
      calls.add(more);
    } else if (item instanceof Mailbox.Task task) {
      task.task().run();
    } else if (stoppedBecause == null && core != null) {
      handle(item, core);
    } else if (stoppedBecause == null && item instanceof Mailbox.Of of) {
      early.add(of.input());
    }
    return item instanceof Mailbox.Received received ? received.entryBytes() : 0;
  }

  private void handle(Mailbox.Item item, RunningCore stepped) {
    if (item instanceof Mailbox.Received received) {
      Message message = received.message();
      EntryBatch entries =
          message instanceof Message.AppendEntries append ? append.entries() : EntryBatch.EMPTY;
      Brought brought = entries.isEmpty() ? Brought.NOTHING : new Brought.Received(entries);
      if (message instanceof Message.SnapshotChunk chunk) {
        brought = new Brought.Chunk(chunk);
      }
      if (message instanceof Message.Heartbeat beat) {
        if (beat.leaseNanos() > 0) { // it may have been sent since this turn began (protocol 31)
          now = environment.nanoTime();
        }
        stepped.tellApplied(now);
      }
      step(new Input.Receive(message, received.sender()), brought);
    } else if (item instanceof Mailbox.Of of) {
      step(of.input(), Brought.NOTHING);
    } else if (item instanceof Mailbox.ReadBack back) {
      Input answer = stepped.runner().readBack(back);
      if (answer != null) {
        step(answer, Brought.NOTHING);
      }
    } else if (item instanceof Mailbox.SnapshotPart part) {
      Input answer = stepped.runner().send(part);
      if (answer != null) {
        step(answer, Brought.NOTHING);
      }
    } else if (item instanceof Mailbox.ReadFailed failed) {
      stepped.runner().readFailed(failed);
    } else if (item instanceof Mailbox.WriteFailed failed) {
      step(new Input.WriteFailed(failed.write()), Brought.NOTHING);
      listener.writeFailed(failed.cause());
    }
  }

  private void propose() {
    Brought.Proposed proposed = calls.proposed(now);
    if (proposed != null) {
      long bytes = 0;
      for (Proposal proposal : proposed.proposals()) {
        bytes += proposal.payloadBytes();
      }
      int count = proposed.proposals().size();
      calls.decided(step(new Input.Propose(proposed.ticket(), count, bytes), proposed));
    }
  }

  private void read() {
    if (calls.hasReads()) {
      Refusal refusal = refusal();
      if (refusal == null) {
        now = environment.nanoTime(); // a lease and an age are judged by a time after the read came
        calls.askReads(now, this::ask);
        calls.readsWait();
      } else {
        calls.refuseReads(refusal);
      }
    }
  }

  private void ask(Input input) {
    if (input instanceof Input.Watch && core != null) {
      core.tellApplied(now);
    }
    step(input, Brought.NOTHING);
  }

  /** Why nothing is stepped: before the founding, and when the last step is over; or null. */
  private @Nullable Refusal refusal() {
    return stoppedBecause == null && core == null ? new Refusal.NotLeader() : stoppedBecause;
  }

  /** Why the proposals that this step brought were refused; null if they were not. */
  private @Nullable Refusal step(Input input, Brought brought) {
    return core == null || stoppedBecause != null ? refusal() : core.step(input, brought, now);
  }

  /** Raft stage: the time has come for which the core asked. */
  void passTime() {
    if (core != null && stoppedBecause == null) {
      core.tellApplied(now);
    }
    step(new Input.Wake(), Brought.NOTHING);
  }

  // ---- from any thread

  /** Something that waits for the raft stage, and is not bounded. */
  void put(Mailbox.Item item) {
    mailbox.put(item);
    wake();
  }

  /** Something to do on the raft stage. */
  void task(Runnable task) {
    put(new Mailbox.Task(task));
  }

  /** From any of our own stages. */
  void post(Input input) {
    put(new Mailbox.Of(input));
  }

  /** As {@link #post}, from a thread that may be borrowed for a turn. */
  void postHere(Input input) {
    mailbox.put(new Mailbox.Of(input));
    wakeBorrowing();
  }

  /** From a thread that may be borrowed for a turn, if the environment lends its threads. */
  void wakeBorrowing() {
    if (environment.lendsThreads()) {
      wakeHere();
    } else {
      wake();
    }
  }

  /** A picture of the core; of a node that has ended the last one. */
  void picture(Consumer<CoreStatus> receiver) {
    task(() -> receiver.accept(status()));
  }

  /** Raft stage. */
  CoreStatus status() {
    return core == null ? before : core.status();
  }

  /** Raft stage: one step now; false if nobody decides, for the founding is not complete. */
  boolean decide(Input input) {
    step(input, Brought.NOTHING);
    return core != null;
  }

  // ---- the end

  @Override
  void failed(Throwable cause) {
    listener.crashed(cause);
  }

  /** From any thread, once: the next thing that the raft stage does, before all that waits. */
  void end(Runnable onRaftStage) {
    ending = onRaftStage;
    wake();
  }

  /** On the raft stage, once: nothing is stepped any more; all calls that wait are told. */
  void stop(Refusal because, String unknown) {
    stoppedBecause = because;
    if (core != null) {
      core.runner().stop();
    }
    calls.stop(because, unknown);
  }
}
