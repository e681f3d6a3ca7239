package io.bowline.raft.testkit.junit.conformance;

/**
 * Checks that {@link MemoryMedium} conforms without the defects that {@link FaultyMemoryStorages}
 * adds to it.
 */
class MemoryMediumConformanceTest extends StorageConformance {
  @Override
  protected StorageMedium medium() {
    return new MemoryMedium();
  }
}
