package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.INITIAL;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.storage.directory.inspect.HostLogInspector;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostLogInspectorTest {
  @Test
  void singleGroupDirectoryIsRefusedWithTheRightCommand(@TempDir Path directory)
      throws IOException {
    new SegmentedStorage(new FileDisk(), directory, StorageFixture.SMALL, Runnable::run)
        .bootstrap(StorageFixture.CLUSTER, GROUP, NODE, INITIAL, new SplittableRandom(1))
        .close();

    assertThatThrownBy(() -> new HostLogInspector(directory))
        .hasMessageContaining("is not a host directory")
        .hasMessageContaining("bowline log verify");
  }
}
