package io.bowline.raft.testkit.faults;

import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.simulation.Thrown;

/// Generates user code faults for [FaultGenerator].
final class UserCodeFaultGenerator {
  private static final long SECOND = 1_000_000_000L;
  private static final long MILLI = 1_000_000L;

  private final FaultGenerator generator;
  private final Prng random;

  UserCodeFaultGenerator(FaultGenerator generator, Prng random) {
    this.generator = generator;
    this.random = random;
  }

  void begin() {
    generator.injectRepeatedly(oneIn(3), randomNanos(3, 30), this::throwing, 0.5, 5);
    generator.injectRepeatedly(oneIn(6), randomNanos(3, 30), this::interrupting, 0.5, 5);
    generator.injectRepeatedly(oneIn(6), randomNanos(3, 30), this::rejecting, 0.5, 5);
    generator.injectRepeatedly(oneIn(5), randomNanos(5, 60), this::blocking, 1, 2);
    generator.injectRepeatedly(oneIn(6), randomNanos(5, 60), this::slowApply, 1, 20);
  }

  private boolean oneIn(int seeds) {
    return random.nextInt(seeds) == 0;
  }

  private long randomNanos(int lowSeconds, int highSeconds) {
    return random.logUniform(lowSeconds * SECOND, highSeconds * SECOND);
  }

  /// Returns how many consecutive calls to user code a fault affects. Usually one, because a state
  /// machine that keeps throwing would halt its node after every restart.
  private int times() {
    return random.nextInt(3) > 0 ? 1 : 1 + random.nextInt(20);
  }

  private <T> T oneOf(T[] all) {
    return all[random.nextInt(all.length)];
  }

  private Seam randomExtensionPoint() {
    return oneOf(Seam.values());
  }

  private Fault throwing() {
    Thrown what = oneOf(Thrown.values());
    Seam seam = randomExtensionPoint();
    if (seam == Seam.ENCODE_REPLY) {
      // Inject only OutOfMemoryError into the reply codec. Any other exception on just one replica
      // would mean that the codec is nondeterministic, and the replies that replicas cache for
      // client sessions would diverge.
      what = Thrown.OUT_OF_MEMORY;
    }
    return new ForeignFault.ForeignThrows(generator.pickTarget(), seam, what, times());
  }

  private Fault interrupting() {
    return new ForeignFault.ForeignInterrupts(
        generator.pickTarget(), randomExtensionPoint(), times());
  }

  private Fault rejecting() {
    return new ForeignFault.ExecutorRejects(generator.pickTarget(), times());
  }

  private Fault blocking() {
    boolean inCallback = random.nextInt(3) == 0;
    // One time in four, block for longer than the longest client timeout, which is 10 s.
    boolean exceedsAllTimeouts = random.nextInt(4) == 0;
    long nanos =
        exceedsAllTimeouts
            ? random.nextLong(10 * SECOND, 16 * SECOND)
            : random.logUniform(100 * MILLI, 15 * SECOND);
    return new ForeignFault.ForeignBlocks(generator.pickTarget(), inCallback, nanos);
  }

  private Fault slowApply() {
    return new ForeignFault.SlowApply(
        generator.pickTarget(), random.logUniform(20 * MILLI, 10 * SECOND));
  }
}
