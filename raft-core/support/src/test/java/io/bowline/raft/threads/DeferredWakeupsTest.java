package io.bowline.raft.threads;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DeferredWakeupsTest {
  private final class Wake implements Runnable {
    private final String name;

    Wake(String name) {
      this.name = name;
    }

    @Override
    public void run() {
      woken.add(name);
    }
  }

  private final List<String> woken = new ArrayList<>();
  private final Runnable log = new Wake("log");
  private final Runnable apply = new Wake("apply");

  @Test
  void wakeupsRunOnceAfterOutermostBatch() {
    DeferredWakeups.run(() -> {
      DeferredWakeups.run(() ->
          assertThat(Stream.of(log, apply, log).map(DeferredWakeups::tryDefer)).containsOnly(true));
      assertThat(woken).isEmpty();
    });

    assertThat(woken).containsExactly("log", "apply");
    assertThat(DeferredWakeups.tryDefer(log)).isFalse();
  }

  @Test
  void batchOnOneThreadDoesNotDeferWakeupsOfOtherThreads() {
    Executor another = task -> new Thread(task).start();

    DeferredWakeups.run(() ->
        assertThat(
                CompletableFuture.supplyAsync(() -> DeferredWakeups.tryDefer(log), another).join())
            .isFalse());
  }

  @Test
  void exceptionDoesNotSkipRemainingWakeups() {
    assertThatThrownBy(() ->
            DeferredWakeups.run(() -> {
              DeferredWakeups.tryDefer(DeferredWakeupsTest::refuse);
              DeferredWakeups.tryDefer(log);
              refuse();
            }))
        .hasMessage("refused");

    assertThat(woken).containsExactly("log");
  }

  private static void refuse() {
    throw new IllegalStateException("refused");
  }
}
