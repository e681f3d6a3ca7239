package io.bowline.raft.testkit.engine;

import java.util.random.RandomGenerator;

/// The testkit's random number generator: SplitMix64 (Steele, Lea and Flood, OOPSLA 2014),
/// implemented here so that a seed gives the same run on every JDK.
///
/// [#split] depends only on the seed and a name, so an extra draw from one stream does not shift
/// the others. Not thread-safe.
public final class Prng implements RandomGenerator {
  private static final long GAMMA = 0x9e3779b97f4a7c15L;
  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private final long seed;
  private long state;
  private long draws;

  /// Creates a generator with the given seed.
  public Prng(long seed) {
    this.seed = seed;
    this.state = mix(seed);
  }

  /// Returns an independent generator derived from this generator's seed and `name`.
  public Prng split(String name) {
    long hash = FNV_OFFSET;
    for (int i = 0; i < name.length(); i++) {
      hash = (hash ^ name.charAt(i)) * FNV_PRIME;
    }
    return new Prng(mix(seed + GAMMA) ^ hash);
  }

  /// Hashes a value with a bijection in which every input bit affects the whole result.
  public static long mix(long value) {
    long z = value;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }

  /// Returns the inverse of [#mix].
  public static long unmix(long mixed) {
    long z = mixed ^ (mixed >>> 31) ^ (mixed >>> 62);
    z *= 0x319642b2d24d8ec3L; // Inverse of mix's second multiplier modulo 2^64.
    z = z ^ (z >>> 27) ^ (z >>> 54);
    z *= 0x96de1b173f119089L; // Inverse of mix's first multiplier.
    return z ^ (z >>> 30) ^ (z >>> 60);
  }

  /// Returns how many numbers have been drawn.
  public long draws() {
    return draws;
  }

  @Override
  public long nextLong() {
    draws++;
    state += GAMMA;
    return mix(state);
  }

  @Override
  public int nextInt() {
    return (int) (nextLong() >>> 32);
  }

  @Override
  public int nextInt(int bound) {
    requireRange(0, bound);
    return (int) (((nextLong() >>> 32) * bound) >>> 32);
  }

  @Override
  public int nextInt(int origin, int bound) {
    requireRange(origin, bound);
    return (int) (origin + (nextLong() >>> 1) % ((long) bound - origin));
  }

  @Override
  public long nextLong(long bound) {
    requireRange(0, bound);
    return (nextLong() >>> 1) % bound;
  }

  @Override
  public long nextLong(long origin, long bound) {
    requireRange(origin, bound);
    return origin + (nextLong() >>> 1) % (bound - origin);
  }

  private static void requireRange(long origin, long bound) {
    if (bound <= origin) {
      throw new IllegalArgumentException(
          "empty range [" + origin + ", " + bound + "): bound must exceed origin");
    }
  }

  @Override
  public boolean nextBoolean() {
    return nextLong() < 0;
  }

  @Override
  public double nextDouble() {
    return (nextLong() >>> 11) * 0x1p-53;
  }

  @Override
  public float nextFloat() {
    return (nextLong() >>> 40) * 0x1p-24f;
  }

  /// Unsupported, because the JDK's algorithm may differ between versions.
  @Override
  public double nextGaussian() {
    throw new UnsupportedOperationException(
        "nextGaussian is not reproducible across JDKs; use exponential or nextDouble");
  }

  /// Unsupported, because the JDK's algorithm may differ between versions.
  @Override
  public double nextExponential() {
    throw new UnsupportedOperationException(
        "nextExponential is not reproducible across JDKs; use exponential(mean)");
  }

  /// Returns true with the given probability. A probability of 0 consumes no random number.
  public boolean chance(double probability) {
    return probability > 0 && nextDouble() < probability;
  }

  /// Draws an exponentially distributed value, capped at 20 times the mean. Returns 0 if the mean
  /// is not positive.
  public long exponential(long mean) {
    if (mean <= 0) {
      return 0;
    }
    // Use StrictMath because Math.log can differ between the interpreter, compiled code and CPUs.
    double value = -StrictMath.log(1.0 - nextDouble()) * mean;
    return (long) Math.min(value, 20.0 * mean);
  }

  /// Draws a value between two positive bounds, with each order of magnitude equally likely.
  public long logUniform(long low, long high) {
    double span = StrictMath.log((double) high / low);
    return Math.min(high, (long) (low * StrictMath.exp(span * nextDouble())));
  }
}
