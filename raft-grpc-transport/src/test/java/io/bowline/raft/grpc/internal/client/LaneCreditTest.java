package io.bowline.raft.grpc.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Counts the bytes that a client may send in each round trip. */
class LaneCreditTest {
  private static final long MILLI = 1_000_000;
  private static final int MIB = 1 << 20;
  private static final int BATCH_BYTES = 256 << 10;

  private final LaneWindow window = new LaneWindow();
  private final LaneCredit credits = new LaneCredit(0);
  private long now;
  private long shareBytes = Long.MAX_VALUE;

  /** Sends a whole window, lets the node deliver it at the given pace, and returns its size. */
  private long roundTrip(long roundTripMillis, long millisPerBatch) {
    int batches = 0;
    while (window.tryAcquire(BATCH_BYTES)) {
      batches++;
    }
    now += roundTripMillis * MILLI;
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
