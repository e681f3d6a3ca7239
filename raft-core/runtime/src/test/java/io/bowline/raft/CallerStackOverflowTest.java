package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Outcome;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests that a node keeps serving when a caller overflows its stack inside an API call. That
/// happens to callbacks that retry a refused request recursively.
@Tag("slow")
class CallerStackOverflowTest {
  private static final int CALLERS = 100;
  private static final int CALLS = 60;

  @Test
  @Timeout(60)
  void nodeKeepsServingAfterCallerStackOverflow() throws Exception {
    try (SingleNodeFixture one = new SingleNodeFixture(SingleNodeFixture.config().build())) {
      for (int i = 0; i < CALLERS; i++) {
        AtomicInteger left = new AtomicInteger(CALLS);
        Thread caller =
            new Thread(null, () -> callNearStackLimit(one.node, left), "deep", 256 << 10);
        caller.setUncaughtExceptionHandler((_, _) -> {});
        caller.start();
        caller.join();
        assertThat(SingleNodeFixture.outcome(one.node.propose("x")))
            .isInstanceOf(Outcome.Committed.class);
        assertThat(SingleNodeFixture.outcome(one.node.read("x")))
            .isInstanceOf(Outcome.Committed.class);
      }
      assertThat(one.halted()).isEmpty();
    }
  }

  /// Recurses until the stack overflows, then calls the node from each frame while unwinding.
  // The endless recursion and ignored futures deliberately imitate a buggy application.
  @SuppressWarnings({"FutureReturnValueIgnored", "InfiniteRecursion"})
  private static void callNearStackLimit(RaftNode<String, Long> node, AtomicInteger left) {
    try {
      callNearStackLimit(node, left);
    } catch (StackOverflowError overflow) {
      if (left.getAndDecrement() > 0) {
        switch (left.get() % 3) {
          case 0 -> node.propose("y");
          case 1 -> node.read("y");
          default -> node.status();
        }
      }
      throw overflow;
    }
  }
}
