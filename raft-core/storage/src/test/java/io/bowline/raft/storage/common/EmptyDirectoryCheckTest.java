package io.bowline.raft.storage.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EmptyDirectoryCheckTest {
  @Test
  void foreignFileAmongSnapshotsIsNotDataButStopsOfflineCommands(@TempDir Path directory)
      throws IOException {
    Files.createFile(Files.createDirectory(directory.resolve("snapshots")).resolve(".keep"));

    assertThat(EmptyDirectoryCheck.findData(new FileDisk(), directory)).isEmpty();
    assertThat(EmptyDirectoryCheck.findDataOrUnrelatedFiles(new FileDisk(), directory))
        .containsExactly("snapshots");
  }
}
