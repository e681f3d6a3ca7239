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
    private final String whom;

    Wake(String whom) {
      this.whom = whom;
    }

    @Override
    public void run() {
      woken.add(whom);
    }
  }

  private final List<String> woken = new ArrayList<>();
  private final Runnable log = new Wake("log");
  private final Runnable apply = new Wake("apply");

  @Test
  void eachIsWokenOnceAtTheEndOfTheOutermostBurst() {
    DeferredWakeups.run(
        () -> {
          DeferredWakeups.run(
              () ->
                  assertThat(Stream.of(log, apply, log).map(DeferredWakeups::putsOff))
                      .containsOnly(true));
          assertThat(woken).isEmpty();
        });

    assertThat(woken).containsExactly("log", "apply");
    assertThat(DeferredWakeups.putsOff(log)).isFalse();
  }

  @Test
  void anotherThreadIsNotInIt() {
    Executor another = task -> new Thread(task).start();

    DeferredWakeups.run(
        () ->
            assertThat(
                    CompletableFuture.supplyAsync(() -> DeferredWakeups.putsOff(log), another)
                        .join())
                .isFalse());
  }

  @Test
  void whatThrowsKeepsNobodyAsleep() {
    assertThatThrownBy(
            () ->
                DeferredWakeups.run(
                    () -> {
                      DeferredWakeups.putsOff(DeferredWakeupsTest::refuse);
                      DeferredWakeups.putsOff(log);
                      refuse();
                    }))
        .hasMessage("refused");

    assertThat(woken).containsExactly("log");
  }

  private static void refuse() {
    throw new IllegalStateException("refused");
  }
}
