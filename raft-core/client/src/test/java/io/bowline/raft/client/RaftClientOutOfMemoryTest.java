package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests that calls end although the client has run out of memory while it handled an error.
class RaftClientOutOfMemoryTest extends RaftClientTestBase {
  @Test
  void nextCallFinishesAnAbortThatRanOutOfMemory() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> pending = client.submit("pending");
    connection.broken = true;
    whileLoggingFails(() -> outcomes.add(client.submit("fatal")));

    CompletableFuture<Outcome<String>> later = client.submit("later");
    time.settle();

    assertThat(refusal(later)).isInstanceOf(Refusal.Closed.class);
    assertThat(pending).isCompletedWithValueMatching(Outcome.Unknown.class::isInstance);
    assertThat(client.failure().orElseThrow()).hasMessage("broken on purpose");
    assertThat(connection.closedByClient).isTrue();
  }

  @Test
  void timerFinishesAnAbortThatRanOutOfMemory() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> pending = client.submit("pending");
    connection.broken = true;
    whileLoggingFails(() -> outcomes.add(client.submit("fatal")));

    time.advance(TIMEOUT);

    assertThat(pending).isCompletedWithValueMatching(Outcome.Unknown.class::isInstance);
  }

  @Test
  void callTimesOutAlthoughAnEarlierTimerWasLost() {
    connected();
    time.dropTasks();
    time.advance(TIMEOUT);

    CompletableFuture<Outcome<String>> unanswered = client.submit("x");
    time.advance(TIMEOUT);

    assertThat(unanswered).isDone();
  }

  private static void whileLoggingFails(Runnable action) {
    GuardedLogger.Diversion previous =
        GuardedLogger.divert((_, _) -> {
          throw new OutOfMemoryError("injected");
        });
    try {
      action.run();
    } catch (OutOfMemoryError e) {
      throw new AssertionError("the error escaped from the client loop", e);
    } finally {
      GuardedLogger.divert(previous);
    }
  }
}
