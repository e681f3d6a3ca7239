package io.bowline.raft.runtime.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests actor scheduling, inline execution and retirement.
class ActorTest {
  private final ArrayDeque<Runnable> executor = new ArrayDeque<>();

  /// A test actor that consumes one queued item per iteration and then runs the test's `during`
  /// hook.
  private final class QueueActor extends Actor {
    final ArrayDeque<String> waiting = new ArrayDeque<>();
    final List<String> taken = new ArrayList<>();
    Runnable during = () -> {};
    int depth;

    final List<Throwable> failures = new ArrayList<>();

    QueueActor() {
      super(executor::add);
    }

    QueueActor(Executor other) {
      super(other);
    }

    @Override
    public void runIteration() {
      assertThat(++depth).as("concurrent iterations").isEqualTo(1);
      String item = waiting.poll();
      if (item != null) {
        taken.add(item);
      }
      during.run();
      depth--;
    }

    @Override
    public void onFailure(Throwable cause) {
      failures.add(cause);
    }

    @Override
    public boolean hasWork() {
      return !waiting.isEmpty();
    }
  }

  private final QueueActor actor = new QueueActor();

  @AfterEach
  void assertNoUnexpectedFailures() {
    assertThat(actor.failures).allMatch(StackOverflowError.class::isInstance);
  }

  @Test
  void idleActorRunsOnCallingThread() {
    actor.waiting.add("a");

    actor.wakeOnCallingThread();

    assertThat(actor.taken).containsExactly("a");
    assertThat(executor).isEmpty();
  }

  @Test
  void scheduledActorDoesNotRunInline() {
    actor.waiting.add("a");
    actor.wake();

    actor.wakeOnCallingThread();

    assertThat(actor.taken).isEmpty();
    executor.remove().run();
    assertThat(actor.taken).containsExactly("a");
    assertThat(executor).isEmpty();
  }

  @Test
  void workAddedDuringInlineIterationRunsInNextIteration() {
    actor.waiting.add("a");
    actor.during =
        () -> {
          if (actor.taken.size() == 1) {
            actor.waiting.add("b");
            actor.wakeOnCallingThread();
          }
        };

    actor.wakeOnCallingThread();

    assertThat(actor.taken).containsExactly("a", "b");
    assertThat(executor).isEmpty();
  }

  @Test
  void inlineExecutionMovesToExecutorAfterFewIterations() {
    for (int i = 0; i < 100; i++) {
      actor.waiting.add("item " + i);
    }

    actor.wakeOnCallingThread();

    assertThat(actor.taken).hasSizeBetween(1, 8);
    assertThat(executor).as("remaining work was submitted to the executor").hasSize(1);
    while (!executor.isEmpty()) {
      executor.remove().run();
    }
    assertThat(actor.taken).hasSize(100);
  }

  @Test
  void canBeWokenAgainAfterExecutorRejection() {
    List<Runnable> taken = new ArrayList<>();
    boolean[] refuses = {true};
    QueueActor refused =
        new QueueActor(task -> {
          if (refuses[0]) {
            throw new RejectedExecutionException("full");
          }
          taken.add(task);
        });
    refused.waiting.add("a");
    assertThatThrownBy(refused::wake).isInstanceOf(RejectedExecutionException.class);

    refuses[0] = false;
    refused.wake();

    taken.getFirst().run();
    assertThat(refused.taken).containsExactly("a");
  }

  @Test
  void runsOnlyOneIterationIfTheExecutorRunsItsTaskTwice() {
    actor.waiting.add("a");
    actor.wake();
    Runnable handed = executor.remove();
    actor.during = handed;

    handed.run();
    handed.run();

    assertThat(actor.taken).containsExactly("a");
  }

  @Test
  void failedIterationIsReportedAndActorCanRunAgain() {
    actor.waiting.add("a");
    actor.during =
        () -> {
          actor.depth--;
          throw new StackOverflowError();
        };
    actor.wakeOnCallingThread();
    assertThat(actor.failures).hasSize(1);

    actor.during = () -> {};
    actor.waiting.add("b");
    actor.wakeOnCallingThread();

    assertThat(actor.taken).containsExactly("a", "b");
  }

  @Test
  void retiredActorNeverRuns() {
    List<String> events = new ArrayList<>();
    actor.waiting.add("a");
    actor.wake();

    actor.retire(() -> events.add("still"));

    assertThat(events).containsExactly("still");
    executor.remove().run();
    actor.wake();
    actor.wakeOnCallingThread();
    assertThat(actor.taken).isEmpty();
    assertThat(executor).isEmpty();
    assertThat(actor.isIdle()).isTrue();
  }

  @Test
  void retirementWaitsForRunningIteration() {
    List<String> events = new ArrayList<>();
    actor.waiting.add("a");
    actor.waiting.add("b");
    actor.during =
        () -> {
          actor.retire(() -> events.add("still"));
          assertThat(events).isEmpty();
        };

    actor.wakeOnCallingThread();

    assertThat(events).containsExactly("still");
    assertThat(actor.taken).containsExactly("a");
    assertThat(executor).isEmpty();
  }

  @Test
  void scheduledActorIsNotIdleEvenWithoutWork() {
    actor.wake();
    assertThat(actor.isIdle()).isFalse();

    executor.remove().run();
    assertThat(actor.isIdle()).isTrue();
  }
}
