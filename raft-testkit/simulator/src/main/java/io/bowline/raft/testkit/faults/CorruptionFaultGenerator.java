package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.engine.Prng;
import org.jspecify.annotations.Nullable;

/// Generates the [CorruptionFault]s of a run whose hosts rebuild from their peers.
final class CorruptionFaultGenerator {
  private static final long SECOND = 1_000_000_000L;

  private final FaultGenerator generator;
  private final Nemesis nemesis;
  private final Prng random;
  private @Nullable NodeId victim;

  CorruptionFaultGenerator(FaultGenerator generator, Nemesis nemesis, Prng random) {
    this.generator = generator;
    this.nemesis = nemesis;
    this.random = random;
  }

  void begin() {
    // Inject this fault even at rate 0, so that a replay of the schedule turns rebuilding on.
    double rate = random.nextInt(4) == 0 ? 0 : 0.2 + random.nextDouble() * 0.6;
    nemesis.inject(new CorruptionFault.CrashesWhileHealing(rate), FaultGenerator.WHOLE_RUN);
    generator.injectRepeatedly(random.nextInt(4) > 0, randomNanos(1, 4), this::bitRot, 0.1, 1);
    generator.injectRepeatedly(
        random.nextInt(4) > 0, randomNanos(2, 8), this::restartCorrupt, 2, 9);
    generator.injectRepeatedly(random.nextBoolean(), randomNanos(3, 12), this::readErrors, 0.1, 4);
    generator.injectRepeatedly(
        random.nextInt(3) == 0,
        randomNanos(3, 12),
        () -> new CorruptionFault.GarbledRead(generator.pickTarget()),
        0.1,
        1);
  }

  private long randomNanos(int lowSeconds, int highSeconds) {
    return random.logUniform(lowSeconds * SECOND, highSeconds * SECOND);
  }

  /// Usually returns the previous victim, because only a minority may be corrupt at once.
  private NodeId pickVictim() {
    if (victim == null || random.nextInt(4) == 0) {
      victim = generator.pickTarget();
    }
    return victim;
  }

  private Fault bitRot() {
    return new CorruptionFault.BitRot(
        pickVictim(), random.nextInt(10) == 0, random.nextLong(1L << 32));
  }

  private Fault restartCorrupt() {
    return new CorruptionFault.RestartCorrupt(
        pickVictim(), random.nextInt(4) == 0, random.nextLong(1L << 32));
  }

  private Fault readErrors() {
    double rate = random.nextBoolean() ? 1 : random.nextDouble() / 4;
    return new CorruptionFault.ReadErrors(generator.pickTarget(), rate, random.nextBoolean());
  }
}
