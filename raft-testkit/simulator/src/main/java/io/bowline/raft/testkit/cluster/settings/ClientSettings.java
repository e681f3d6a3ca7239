package io.bowline.raft.testkit.cluster.settings;

import io.bowline.raft.testkit.engine.Prng;

/// The workload of one simulated client.
///
/// @param thinkNanos mean pause between calls
/// @param pipeline maximum number of outstanding calls that the workload makes
/// @param inCallbacks probability that a completion callback makes another call
/// @param queries probability that a call is a query
/// @param timeoutNanos timeout of a call, including retries
/// @param attemptNanos time before the client tries another node
/// @param maxInFlight the client library's limit on outstanding calls
/// @param maxInFlightBytes the client library's limit on the size of outstanding calls
public record ClientSettings(
    long thinkNanos,
    int pipeline,
    double inCallbacks,
    double queries,
    long timeoutNanos,
    long attemptNanos,
    int maxInFlight,
    long maxInFlightBytes) {
  private static final long MILLI = 1_000_000;

  /// Upper bound on the timeout of any call among random faults.
  public static final long MAX_CALL_NANOS = 10_000 * MILLI;

  private static final int LARGE_CALL_LIMIT = 2_048;
  private static final long LARGE_BYTE_LIMIT = 64 << 20;

  /// Draws a steady workload that stays within the client's limits.
  public static ClientSettings steady(Prng random) {
    return new ClientSettings(
        random.logUniform(20 * MILLI, 200 * MILLI),
        2,
        0,
        0.2,
        10_000 * MILLI,
        1_000 * MILLI,
        LARGE_CALL_LIMIT,
        LARGE_BYTE_LIMIT);
  }

  /// Returns a workload with enough concurrent commands to fill a small reply cache.
  static ClientSettings pipelining() {
    return new ClientSettings(
        20 * MILLI, 15, 0.5, 0, MAX_CALL_NANOS, 1_000 * MILLI, LARGE_CALL_LIMIT, LARGE_BYTE_LIMIT);
  }

  /// Returns a light workload whose calls wait for 20 default election timeouts.
  static ClientSettings patient() {
    return new ClientSettings(
        150 * MILLI, 2, 0, 0.4, 20_000 * MILLI, 1_000 * MILLI, LARGE_CALL_LIMIT, LARGE_BYTE_LIMIT);
  }

  static ClientSettings faultFree() {
    return new ClientSettings(
        50 * MILLI, 1, 0, 0.2, 10_000 * MILLI, 1_000 * MILLI, LARGE_CALL_LIMIT, LARGE_BYTE_LIMIT);
  }

  static ClientSettings draw(Prng random) {
    return new ClientSettings(
        random.logUniform(10 * MILLI, 300 * MILLI),
        random.nextInt(5) == 0 ? 2 + random.nextInt(14) : 1,
        random.split("in callbacks").nextInt(3) == 0 ? 0.5 : 0,
        random.nextDouble() * 0.5,
        random.logUniform(500 * MILLI, MAX_CALL_NANOS),
        random.logUniform(100 * MILLI, 1_500 * MILLI),
        random.split("calls").nextInt(4) == 0
            ? 1 + random.split("few calls").nextInt(8)
            : LARGE_CALL_LIMIT,
        random.split("bytes").nextInt(4) == 0
            ? random.split("few bytes").logUniform(32, 4_096)
            : LARGE_BYTE_LIMIT);
  }
}
