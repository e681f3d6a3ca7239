package io.bowline.raft;

import static io.bowline.raft.SingleNodeFixture.committed;
import static io.bowline.raft.SingleNodeFixture.outcome;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/// Tests the outcome that a session reports when attempts of the same command overlap.
class RaftSessionTest {
  @Test
  void refusedRetryHasUnknownOutcomeWhileFirstAttemptIsInFlight() throws Exception {
    CountDownLatch inside = new CountDownLatch(1);
    CountDownLatch release = new CountDownLatch(1);
    RaftConfig config = SingleNodeFixture.config().maxPendingProposals(1).build();
    try (SingleNodeFixture one = new SingleNodeFixture(config)) {
      RaftSession<String, Long> session = committed(one.node.openSession());
      long sequence = session.nextSequence();
      one.machine.setHook(
          "apply pay",
          () -> {
            inside.countDown();
            try {
              release.await();
            } catch (InterruptedException e) {
              throw new AssertionError(e);
            }
          });
      CompletableFuture<Outcome<Long>> first = session.propose(sequence, "pay");
      // The node allows only one pending proposal, and the earlier openSession() counts as one
      // until its callback returns. Retry if the command was refused for that reason.
      while (!inside.await(20, MILLISECONDS)) {
        if (first.isDone() && first.join() instanceof Outcome.NotCommitted) {
          first = session.propose(sequence, "pay");
        }
      }

      Outcome<Long> second = outcome(session.propose(sequence, "pay"));

      assertThat(second)
          .isInstanceOfSatisfying(
              Outcome.Unknown.class,
              unknown -> assertThat(unknown.reason()).contains("another attempt"));
      release.countDown();
      long applied = committed(first);
      Outcome<Long> again = outcome(session.propose(sequence, "pay"));
      // Retry, because the first attempt may still count against the limit of one pending
      // proposal.
      while (!(again instanceof Outcome.Committed)) {
        again = outcome(session.propose(sequence, "pay"));
      }
      assertThat(again)
          .isInstanceOfSatisfying(
              Outcome.Committed.class, same -> assertThat(same.reply()).isEqualTo(applied));
    }
  }
}
