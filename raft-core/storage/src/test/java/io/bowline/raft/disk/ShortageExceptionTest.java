package io.bowline.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that local errors are classified without reading their text.
class ShortageExceptionTest {
  private final IOException translated =
      new FileSystemException("file", null, "Zu viele offene Dateien");

  @TempDir Path directory;

  @Test
  void failedOpenOfAnAccessibleFileMeansNoDescriptors() throws IOException {
    Path file = Files.createFile(directory.resolve("segment"));
    for (IOException error :
        new IOException[] {
          ShortageException.diagnoseOpen(file, true, translated),
          ShortageException.diagnoseOpenDirectory(directory, translated)
        }) {
      assertThat(StorageException.isRetryable(error)).isTrue();
      assertThat(StorageException.isLackOfSpace(error)).isFalse();
      assertThat(StorageException.of("cannot open", error))
          .hasMessageContaining("raise the open file limit")
          .hasMessageContaining("Zu viele offene Dateien");
    }
  }

  @Test
  void failedCreationWithSpareDescriptorsMeansNoSpace() {
    IOException error = ShortageException.diagnoseOpen(directory.resolve("new"), true, translated);
    assertThat(StorageException.isLackOfSpace(error)).isTrue();
  }

  @Test
  void errorsWithAnotherExplanationStayFinal() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));
    FileDisk disk = new FileDisk();
    assertThatThrownBy(() -> disk.open(directory.resolve("missing")))
        .isInstanceOf(NoSuchFileException.class);
    for (Path path :
        new Path[] {directory, file.resolve("below"), directory.resolve("x".repeat(999))}) {
      assertThat(ShortageException.diagnoseOpen(path, true, translated)).isSameAs(translated);
    }
  }

  @Test
  void fileThatCannotGrowMeansNoSpace() throws IOException {
    Path full = Path.of("/dev/full");
    assumeTrue(Files.isWritable(full), "needs /dev/full");
    try (DiskFile file =
        new LocalDiskFile(full, FileChannel.open(full, StandardOpenOption.WRITE), false)) {
      assertThatThrownBy(() -> file.write(ByteBuffer.allocate(1), 0))
          .isInstanceOfSatisfying(
              ShortageException.class, e -> assertThat(e.lacksDescriptors()).isFalse());
    }
  }
}
