package io.bowline.raft.testkit.junit.conformance;

/**
 * Checks that {@link MemoryMedium} conforms without the defects that {@link WrongMemory} adds to
 * it.
 */
class BatteryMemoryConformanceTest extends StorageConformance {
  @Override
  protected StorageMedium medium() {
    return new MemoryMedium();
  }
}
