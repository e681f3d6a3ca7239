package io.bowline.raft.protocol;

import io.bowline.raft.model.Incarnation;
import java.util.random.RandomGenerator;

/// A random 128-bit snapshot ID. Two nodes' snapshots at the same index can differ in their bytes,
/// so a transfer may resume only with the same ID.
public record SnapshotId(long high, long low) {
  /// Generates a random ID.
  public static SnapshotId draw(RandomGenerator random) {
    return new SnapshotId(random.nextLong(), random.nextLong());
  }

  @Override
  public String toString() {
    return new Incarnation(high, low).toString();
  }
}
