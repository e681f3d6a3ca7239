package io.bowline.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.log.TailCacheTest;
import io.bowline.raft.runtime.request.AdmissionControl;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Explores thread interleavings of the mailbox and its consumer, which the simulator cannot.
@Tag("long")
class MailboxLincheckTest {
  private static final int INTERLEAVINGS = 500;
  private static final RuntimeConfig ONE_MESSAGE =
      new RuntimeConfig(
          1, 1, 10_000, 1, 1, 1, 1_000_000_000, 0, 1, 1, 1, 1, 0, SnapshotCompression.NONE, 0);

  private final Mailbox.Received message =
      new Mailbox.Received(
          new Message.AppendEntries(
              NodeId.of("n1"), 1, 1, EntryId.ZERO, TailCacheTest.batch(1, 1, 1), 0),
          new Incarnation(1, 1));

  /// Drains a mailbox as the Raft stage does, on whichever thread wakes it.
  private final class Loop extends Actor {
    final Mailbox mailbox;
    final AtomicInteger accepted = new AtomicInteger();
    int handled;

    Loop(ReceiveBudget budget) {
      super(Runnable::run);
      mailbox =
          new Mailbox(
              ONE_MESSAGE,
              new AdmissionControl(ONE_MESSAGE, () -> 0),
              budget,
              () -> 0,
              this::wake,
              this::wakeOnCallingThread);
    }

    void offer() {
      if (mailbox.offer(message)) {
        accepted.incrementAndGet();
      }
    }

    @Override
    public void runIteration() {
      if (mailbox.poll() != null) {
        handled++;
      }
      mailbox.releaseHandledBytes(false);
    }

    @Override
    public boolean hasWork() {
      return !mailbox.isEmpty();
    }

    @Override
    public void onFailure(Throwable cause) {
      throw new AssertionError(cause);
    }
  }

  @Test
  void everyAcceptedItemIsHandledOnceAndItsBytesAreReleased() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          ReceiveBudget budget = new ReceiveBudget(1);
          Loop loop = new Loop(budget);
          concurrently(
              () -> {
                loop.offer();
                loop.wake();
              },
              () -> {
                loop.offer();
                loop.mailbox.onDurable(1);
              });
          assertEquals(loop.accepted.get() + 1, loop.handled);
          assertEquals(0, budget.usedBytes());
          assertTrue(loop.mailbox.offer(message));
        });
  }

  @Test
  void exactlyOneSenderGetsTheLastPlace() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          Loop loop = new Loop(new ReceiveBudget(Long.MAX_VALUE));
          concurrently(loop::offer, loop::offer);
          assertEquals(1, loop.accepted.get());
        });
  }

  @Test
  void exactlyOneGroupGetsTheRestOfTheHostBudget() {
    Lincheck.runConcurrentTest(
        INTERLEAVINGS,
        () -> {
          ReceiveBudget budget = new ReceiveBudget(1);
          concurrently(new Loop(budget)::offer, new Loop(budget)::offer);
          assertEquals(message.entryBytes(), budget.usedBytes());
        });
  }

  private static void concurrently(Runnable first, Runnable second) {
    Thread other = new Thread(second);
    other.start();
    first.run();
    try {
      other.join();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
