package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import java.util.ArrayDeque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests [SendWindow] on a simulated link whose unbounded queue holds both entries and heartbeats.
class SendWindowTest {
  private static final long MILLI = 1_000_000;
  private static final CoreConfig CONFIG =
      new CoreConfig(
          NodeId.of("n1"),
          new Incarnation(0, 1),
          100 * MILLI,
          1_000 * MILLI,
          16 << 20,
          64,
          256 << 10,
          1,
          1,
          true,
          true,
          0,
          false,
          1);

  /// A message in flight. A size of 0 marks a heartbeat.
  private record Sent(long at, long bytes, long answeredAt) {}

  @ParameterizedTest
  @CsvSource({"250, 1", "1250, 1", "1250, 100", "12500, 50", "125000, 20"})
  void windowSaturatesLinkWithoutStarvingHeartbeats(long bytesPerMilli, long roundTripMillis) {
    assertSaturates(new SendWindow(), bytesPerMilli, roundTripMillis, 30_000);
  }

  @ParameterizedTest
  @CsvSource({"20, 80", "20, 150", "1, 300"})
  void windowGrowsAgainAfterTheRouteGetsLonger(long beforeMillis, long afterMillis) {
    SendWindow window = new SendWindow();
    window.onRoundTrip(-beforeMillis * MILLI, 0, true, CONFIG);

    assertSaturates(window, 12_500, afterMillis, 60_000);
  }

  @Test
  void windowWaitsForAnOverdueFirstHeartbeat() {
    SendWindow window = new SendWindow();
    long full = window.bytes();

    window.onAcknowledged(full, full, CONFIG.electionTimeoutNanos(), CONFIG);
    assertThat(window.bytes()).isEqualTo(full);

    window.onRoundTrip(0, MILLI, false, CONFIG);
    window.onAcknowledged(full, full, MILLI, CONFIG);
    assertThat(window.bytes()).isEqualTo(2 * full);
  }

  private static void assertSaturates(
      SendWindow window, long bytesPerMilli, long roundTripMillis, long runMillis) {
    ArrayDeque<Sent> link = new ArrayDeque<>();
    long freeAt = 0;
    long inflight = 0;
    long carried = 0;
    long ackedAt = 0;
    long contact = 0;
    long longest = 0;

    for (long now = 0; now < runMillis * MILLI; now += MILLI) {
      while (!link.isEmpty() && link.element().answeredAt() <= now) {
        Sent next = link.remove();
        if (next.bytes() == 0) {
          window.onRoundTrip(next.at(), now, inflight == 0 && ackedAt <= next.at(), CONFIG);
          contact = next.at();
        } else {
          window.onAcknowledged(inflight, next.bytes(), now - contact, CONFIG);
          inflight -= next.bytes();
          ackedAt = now;
          carried += next.bytes();
        }
      }
      longest = Math.max(longest, now - contact);
      freeAt = Math.max(freeAt, now);
      if (now % CONFIG.heartbeatNanos() == 0) {
        link.add(new Sent(now, 0, freeAt + roundTripMillis * MILLI));
      }
      while (inflight < Math.min(window.bytes(), CONFIG.maxInflightBytes())) {
        long bytes = Math.min(CONFIG.maxBatchBytes(), window.nextBatchLimit(inflight));
        freeAt += bytes * MILLI / bytesPerMilli;
        link.add(new Sent(now, bytes, freeAt + roundTripMillis * MILLI));
        inflight += bytes;
      }
    }

    assertThat(longest)
        .as("longest time without heartbeat contact")
        .isLessThan(CONFIG.electionTimeoutNanos());
    assertThat(carried).isGreaterThan(bytesPerMilli * runMillis * 8 / 10);
  }
}
