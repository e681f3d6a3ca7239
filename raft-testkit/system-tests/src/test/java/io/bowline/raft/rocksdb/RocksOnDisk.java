package io.bowline.raft.rocksdb;

import io.bowline.raft.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;

/// Opens a database whose free space a test controls, which otherwise needs a mounted volume.
public final class RocksOnDisk {
  private RocksOnDisk() {}

  /// RocksDB writes its files itself, so `disk` only reports the free space.
  public static <C, R> RocksStateMachine<C, R> open(
      Path directory, RocksApplication<C, R> application, long memoryBytes, Disk disk)
      throws IOException {
    RocksConfig config = RocksConfig.defaults().withMemoryBytes(memoryBytes);
    return RocksStateMachine.create(config.openEngine(directory, disk), application);
  }
}
