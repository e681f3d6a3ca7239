package io.bowline.raft.grpc.internal.peer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StreamWatchdogTest {
  private static final int NEVER = 1_000;

  private final StreamWatchdog watchdog = new StreamWatchdog();

  private int checksUntilStalled() {
    int checks = 1;
    while (checks < NEVER && !watchdog.checkStalled()) {
      checks++;
    }
    return checks;
  }

  @Test
  void acknowledgedRequestNeedsNoReply() {
    watchdog.onSent(100);
    watchdog.onAcknowledged(1);

    assertThat(checksUntilStalled()).isEqualTo(NEVER);
  }

  @Test
  void acknowledgementOfAnEarlierMessageDoesNotCoverTheLast() {
    watchdog.onSent(100);
    watchdog.onSent(100);
    watchdog.onAcknowledged(1);

    assertThat(checksUntilStalled()).isEqualTo(StreamWatchdog.MAX_SILENT_CHECKS);
  }

  @Test
  void largeMessageGetsMoreTime() {
    watchdog.onAcknowledged(0);
    watchdog.onSent(1 << 20);

    assertThat(checksUntilStalled()).isEqualTo(StreamWatchdog.MAX_SILENT_CHECKS + 16);
  }

  @Test
  void allowanceForALargeMessageRunsOutWhileTheStreamWorks() {
    watchdog.onSent(1 << 20);
    watchdog.onAcknowledged(1);
    for (int i = 0; i < 16; i++) {
      watchdog.onReceived();
      assertThat(watchdog.checkStalled()).isFalse();
    }

    watchdog.onSent(100);

    assertThat(checksUntilStalled()).isEqualTo(StreamWatchdog.MAX_SILENT_CHECKS);
  }
}
