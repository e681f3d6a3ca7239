package io.bowline.raft.grpc.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Counts the bytes that a client may send in each round trip.
class LaneCreditTest {
  private static final long MILLI = 1_000_000;
  private static final int MIB = 1 << 20;
  private static final int BATCH_BYTES = 256 << 10;

  private final LaneWindow window = new LaneWindow();
  private final LaneCredit credits = new LaneCredit(0);
  private long now;
  private long shareBytes = Long.MAX_VALUE;

  /// Sends a whole window, lets the node deliver it at the given pace, and returns its size.
  private long roundTrip(long roundTripMillis, long millisPerBatch) {
    int batches = 0;
    while (window.tryAcquire(BATCH_BYTES)) {
      batches++;
    }
    now += roundTripMillis * MILLI;
    credits.onReceived(now);
    for (int i = 0; i < batches; i++) {
      now += millisPerBatch * MILLI;
      window.release(credits.onDelivered(LaneWindow.cost(BATCH_BYTES), shareBytes, now));
    }
    return (long) batches * BATCH_BYTES;
  }

  private long afterRoundTrips(int count, long roundTripMillis, long millisPerBatch) {
    for (int i = 0; i < count; i++) {
      roundTrip(roundTripMillis, millisPerBatch);
    }
    return roundTrip(roundTripMillis, millisPerBatch);
  }

  @Test
  void farClientReachesTheLargestWindowWithinSevenRoundTrips() {
    assertThat(afterRoundTrips(7, 80, 0)).isBetween(15L * MIB, 16L * MIB);
  }

  /// Batches arrive evenly, as on a link that the window does not fill, or on a busy node.
  @ParameterizedTest
  @CsvSource({"80, 80", "400, 400", "400, 700", "1000, 1000"})
  void windowOpensInAFewRoundTripsAtAnyDistance(long helloMillis, long roundTripMillis) {
    now = helloMillis * MILLI;
    credits.onReceived(now);
    long batches = 3;
    for (int trip = 0; trip < 8; trip++) {
      long credit = 0;
      for (int i = 0; i < batches; i++) {
        now += roundTripMillis * MILLI / batches;
        credit += credits.onDelivered(BATCH_BYTES, shareBytes, now);
      }
      batches = Math.round((double) credit / BATCH_BYTES);
    }

    assertThat(batches * BATCH_BYTES).as("bytes per round trip").isGreaterThan(10_000_000);
  }

  @Test
  void clientOnASlowLinkKeepsTheInitialWindow() {
    assertThat(afterRoundTrips(50, 10, 200)).isBetween(MIB / 2L, (long) MIB);
  }

  @Test
  void windowNarrowsToItsShareButNeverBelowTheInitialSize() {
    afterRoundTrips(10, 80, 0);

    shareBytes = 4 * MIB;
    assertThat(afterRoundTrips(1, 80, 0)).isBetween(3L * MIB, 4L * MIB);

    shareBytes = 1;
    assertThat(afterRoundTrips(1, 80, 0)).isBetween(MIB / 2L, (long) MIB);
  }
}
