package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.nio.file.Path;

/// Tests the default storage, with small segments so that the tests cross segment boundaries.
class SegmentedStorageConformanceTest extends StorageConformance {
  @Override
  protected StorageMedium medium() {
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(64 << 10);
    return StorageMedium.onDisk(
        disk -> new SegmentedStorage(disk, Path.of("/data/kit"), options, Runnable::run));
  }
}
