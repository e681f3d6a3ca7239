package io.bowline.raft.runtime;

import static io.bowline.raft.races.Races.concurrently;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.raft.runtime.exec.Actor;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.extension.ExtendWith;
import org.pastalab.fray.junit.junit5.FrayTestExtension;
import org.pastalab.fray.junit.junit5.annotations.FrayTest;

/// Races the ways to wake a Raft stage: through its executor, and inline on the posting thread.
@ExtendWith(FrayTestExtension.class)
class MailboxRaceTest {
  /// Handles one item per iteration, so that a few items exceed the limit on inline iterations.
  private static final class Stage extends Actor {
    // Internal items bypass the limits, so the mailbox needs none.
    final Mailbox mailbox =
        new Mailbox(null, null, null, () -> 0, this::wake, this::wakeOnCallingThread);
    final AtomicInteger handled = new AtomicInteger();
    private final AtomicInteger activeThreads = new AtomicInteger();
    private final Queue<Runnable> scheduled;

    Stage(Queue<Runnable> scheduled) {
      super(scheduled::add);
      this.scheduled = scheduled;
    }

    /// Acts as a pool thread until no iteration is scheduled.
    void runScheduled() {
      for (Runnable task = scheduled.poll(); task != null; task = scheduled.poll()) {
        task.run();
      }
    }

    @Override
    public void runIteration() {
      boolean isAlone = activeThreads.incrementAndGet() == 1;
      if (mailbox.poll() != null && isAlone) {
        handled.incrementAndGet();
      }
      activeThreads.decrementAndGet();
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

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 800)
  void itemPostedDuringScheduledIterationIsHandled() throws Exception {
    Stage stage = new Stage(new ConcurrentLinkedQueue<>());
    stage.mailbox.requestIteration();

    concurrently(stage::runScheduled, stage.mailbox::requestIteration);
    stage.runScheduled();

    assertEquals(2, stage.handled.get());
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 300)
  void itemsPostedDuringInlineIterationsAreHandledByOneThreadAtATime() throws Exception {
    Stage stage = new Stage(new ConcurrentLinkedQueue<>());

    concurrently(
        () -> stage.mailbox.onDurable(1),
        () -> stage.mailbox.onDurable(2),
        () -> {
          for (int i = 0; i < 4; i++) {
            stage.mailbox.requestIteration();
          }
        });
    stage.runScheduled();

    assertEquals(6, stage.handled.get());
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 300)
  void stageRetiredDuringInlineIterationReportsItsStopOnce() throws Exception {
    Stage stage = new Stage(new ConcurrentLinkedQueue<>());
    AtomicInteger stops = new AtomicInteger();

    concurrently(() -> stage.mailbox.onDurable(1), () -> stage.retire(stops::incrementAndGet));

    assertEquals(1, stops.get());
  }
}
