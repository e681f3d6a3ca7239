package io.bowline.raft.testkit.junit.conformance;

/// Checks that [MemoryMedium] conforms without the defects that [FaultyMemoryStorages] adds to it.
class MemoryMediumConformanceTest extends StorageConformance {
  @Override
  protected StorageMedium medium() {
    return new MemoryMedium();
  }
}
