package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.calls.FaultableDatabase.Corruption;
import io.bowline.raft.testkit.cluster.MembershipChangeKind;
import io.bowline.raft.testkit.disk.SnapshotStep;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.faults.SnapshotFault.StaysBehind.Absence;

/// Generates snapshot faults for [FaultGenerator].
final class SnapshotFaultGenerator {
  private static final long SECOND = 1_000_000_000L;
  private static final long MILLI = 1_000_000L;

  private final FaultGenerator generator;
  private final Prng random;

  SnapshotFaultGenerator(FaultGenerator generator, Prng random) {
    this.generator = generator;
    this.random = random;
  }

  void begin(boolean usesDatabase, boolean rebuilds) {
    generator.injectRepeatedly(oneIn(2), randomNanos(3, 15), this::laggingNode, 5, 20);
    generator.injectRepeatedly(oneIn(3), randomNanos(5, 30), this::crash, 5, 20);
    generator.injectRepeatedly(oneIn(8), randomNanos(5, 30), this::diskFull, 5, 20);
    generator.injectRepeatedly(oneIn(8), randomNanos(5, 30), this::interruptedTransfer, 5, 20);
    generator.injectOnce(oneIn(6), randomNanos(8, 40), this::corruptSnapshot, 0.1, 5);
    generator.injectRepeatedly(oneIn(6), randomNanos(5, 30), this::slowSnapshot, 1, 15);
    if (usesDatabase) {
      generator.injectRepeatedly(oneIn(2), randomNanos(5, 30), this::lostDatabase, 0.1, 5);
      generator.injectOnce(true, randomNanos(3, 15), this::raise, 1, 6);
      // Never both, because a node halts if a batch fails again after a healing.
      if (oneIn(3)) {
        generator.injectOnce(
            rebuilds, randomNanos(3, 15), SnapshotFault.UnreadableDatabases::new, 2, 12);
      } else {
        generator.injectRepeatedly(rebuilds, randomNanos(3, 15), this::corruptDatabase, 0.1, 1);
      }
      generator.injectRepeatedly(oneIn(3), randomNanos(10, 60), this::fullDatabase, 1, 15);
      generator.injectRepeatedly(oneIn(2), randomNanos(3, 20), this::starvedDatabase, 0.1, 5);
    }
  }

  private Fault lostDatabase() {
    return new SnapshotFault.LostDatabase(generator.pickTarget());
  }

  private Fault fullDatabase() {
    return new SnapshotFault.FullDatabase(generator.pickTarget());
  }

  private Fault starvedDatabase() {
    return new SnapshotFault.StarvedDatabase(generator.pickTarget());
  }

  private Fault corruptDatabase() {
    Corruption[] all = Corruption.values();
    return new SnapshotFault.CorruptDatabase(
        generator.pickTarget(), all[random.nextInt(all.length)]);
  }

  /// Raises the feature level, so that a group starts to take metadata snapshots during faults.
  private Fault raise() {
    return new MemberFault.Change(
        MembershipChangeKind.RAISE_FEATURE_LEVEL,
        MemberFault.Trouble.NONE,
        random.nextLong(1L << 32));
  }

  private boolean oneIn(int seeds) {
    return random.nextInt(seeds) == 0;
  }

  private long randomNanos(int lowSeconds, int highSeconds) {
    return random.logUniform(lowSeconds * SECOND, highSeconds * SECOND);
  }

  private Fault laggingNode() {
    Absence[] all = Absence.values();
    return new SnapshotFault.StaysBehind(generator.pickTarget(), all[random.nextInt(all.length)]);
  }

  private Fault crash() {
    NodeId node = generator.pickTarget();
    SnapshotStep[] steps = SnapshotStep.values();
    SnapshotStep any = steps[random.nextInt(steps.length)];
    SnapshotStep step = random.nextInt(3) == 0 ? SnapshotStep.INSTALL : any;
    // At least half of the time, inject the fault at the snapshot step's first disk modification.
    int changes = random.nextBoolean() ? 1 : 1 + random.nextInt(6);
    double survival = random.nextBoolean() ? Double.NaN : random.nextInt(3) / 2.0;
    return new SnapshotFault.CrashInSnapshot(node, step, changes, survival);
  }

  private Fault diskFull() {
    SnapshotStep step = random.nextBoolean() ? SnapshotStep.WRITE : SnapshotStep.RECEIVE;
    return new SnapshotFault.FullInSnapshot(generator.pickTarget(), step, 1 + random.nextInt(4));
  }

  private Fault interruptedTransfer() {
    NodeId node = generator.pickTarget();
    return oneIn(3)
        ? new SnapshotFault.SenderDiesInTransfer(node)
        : new SnapshotFault.CutInTransfer(node, 1 + random.nextInt(4));
  }

  private Fault corruptSnapshot() {
    return new SnapshotFault.RottenSnapshot(
        generator.pickTarget(), random.nextInt(3) == 0, random.nextLong(1L << 32));
  }

  private Fault slowSnapshot() {
    return new SnapshotFault.SlowState(
        generator.pickTarget(), random.logUniform(50 * MILLI, 10 * SECOND));
  }
}
