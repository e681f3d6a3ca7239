package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.NonDurableMemoryStorage;

/// Runs the conformance tests on the in-memory storage, which survives a close but not a crash.
class MemoryStorageConformanceTest extends StorageConformance {
  @Override
  protected StorageMedium medium() {
    NonDurableMemoryStorage memory = new NonDurableMemoryStorage();
    return new StorageMedium() {
      @Override
      public StorageProvider process() {
        return memory;
      }
    };
  }
}
