package io.bowline.raft.testkit.network;

import io.bowline.raft.testkit.engine.Prng;

/// The behaviour of a [SimulatedNetwork] in the absence of faults.
///
/// @param inOrder whether connections deliver in order and lose data only by breaking, like TCP;
///   otherwise messages travel independently
/// @param minDelayNanos minimum one-way delay
/// @param meanDelayNanos mean of the exponentially distributed additional delay
/// @param queueBytes bytes in transit per connection and direction, above which sends fail
public record NetworkSettings(
    boolean inOrder, long minDelayNanos, long meanDelayNanos, long queueBytes) {
  private static final long MILLI = 1_000_000;

  /// Returns an ordered network with a mean one-way delay of 0.5 ms.
  public static NetworkSettings faultFree() {
    return new NetworkSettings(true, MILLI / 4, MILLI / 4, 16 << 20);
  }

  /// Draws random settings.
  public static NetworkSettings draw(Prng random) {
    boolean inOrder = random.nextBoolean();
    long min = random.nextLong(5 * MILLI);
    boolean slow = random.nextInt(10) == 0;
    long mean = slow ? random.nextLong(50, 200) * MILLI : random.nextLong(1, 50) * MILLI;
    long queueBytes =
        random.nextInt(4) == 0
            ? random.logUniform(1 << 10, 64 << 10)
            : random.logUniform(64 << 10, 16 << 20);
    return new NetworkSettings(inOrder, min, mean, queueBytes);
  }
}
