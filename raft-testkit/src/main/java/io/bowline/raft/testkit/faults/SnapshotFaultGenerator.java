package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.disk.SnapshotStep;
import io.bowline.raft.testkit.faults.SnapshotFault.StaysBehind.Absence;
import io.bowline.raft.testkit.simulation.Prng;

/** Generates snapshot faults for {@link FaultGenerator}. */
final class SnapshotFaultGenerator {
  private static final long SECOND = 1_000_000_000L;
  private static final long MILLI = 1_000_000L;

  private final FaultGenerator mix;
  private final Prng random;

  SnapshotFaultGenerator(FaultGenerator mix, Prng random) {
    this.mix = mix;
    this.random = random;
  }

  void begin() {
    mix.plague(oneIn(2), draw(3, 15), this::behind, 5, 20);
    mix.plague(oneIn(3), draw(5, 30), this::crash, 5, 20);
    mix.plague(oneIn(8), draw(5, 30), this::full, 5, 20);
    mix.plague(oneIn(8), draw(5, 30), this::cut, 5, 20);
    mix.once(oneIn(6), draw(8, 40), this::rot, 0.1, 5);
    mix.plague(oneIn(6), draw(5, 30), this::slow, 1, 15);
  }

  private boolean oneIn(int seeds) {
    return random.nextInt(seeds) == 0;
  }

  private long draw(int lowSeconds, int highSeconds) {
    return random.logUniform(lowSeconds * SECOND, highSeconds * SECOND);
  }

  private Fault behind() {
    Absence[] all = Absence.values();
    return new SnapshotFault.StaysBehind(mix.anyNode(), all[random.nextInt(all.length)]);
  }

  private Fault crash() {
    NodeId node = mix.anyNode();
    SnapshotStep[] steps = SnapshotStep.values();
    SnapshotStep any = steps[random.nextInt(steps.length)];
    SnapshotStep step = random.nextInt(3) == 0 ? SnapshotStep.INSTALL : any;
    int changes = random.nextBoolean() ? 1 : 1 + random.nextInt(6); // Often at the step's start.
    double survival = random.nextBoolean() ? Double.NaN : random.nextInt(3) / 2.0;
    return new SnapshotFault.CrashInSnapshot(node, step, changes, survival);
  }

  private Fault full() {
    SnapshotStep step = random.nextBoolean() ? SnapshotStep.WRITE : SnapshotStep.RECEIVE;
    return new SnapshotFault.FullInSnapshot(mix.anyNode(), step, 1 + random.nextInt(4));
  }

  private Fault cut() {
    return new SnapshotFault.CutInTransfer(mix.anyNode(), 1 + random.nextInt(4));
  }

  private Fault rot() {
    return new SnapshotFault.RottenSnapshot(
        mix.anyNode(), random.nextInt(3) == 0, random.nextLong(1L << 32));
  }

  private Fault slow() {
    return new SnapshotFault.SlowState(mix.anyNode(), random.logUniform(50 * MILLI, 10 * SECOND));
  }
}
