package io.bowline.raft.storage.directory.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Reads the manifest of a released archiver. A restore ignores an unreadable manifest, so only
/// this test notices that an upgrade or a rollback would lose a folder's retention.
class GoldenManifestTest {
  /// The file in `8074054a-archive.zip`. Never edit it.
  private static final String PREVIEW_7 =
      """
      version=1
      cluster=shop
      keep=PT876000H
      backup-every=PT24H
      created=1798818261834
      window-start=1798818262644
      first-term=1
      last-segment=1
      backups=5
      state=FOLLOWING
      checksum=524849390
      """;

  private final FileDisk disk = new FileDisk();
  @TempDir Path folder;

  private FolderManifest readGolden() throws IOException {
    Files.writeString(folder.resolve("MANIFEST"), PREVIEW_7);
    FolderManifest manifest = FolderManifest.read(disk, folder);
    assertThat(manifest).isNotNull();
    return manifest;
  }

  @Test
  void readsEveryFieldOfPreview7() throws IOException {
    FolderManifest manifest = readGolden();

    assertThat(manifest.cluster()).isEqualTo("shop");
    assertThat(manifest.keep()).isEqualTo(Duration.ofDays(36_500));
    assertThat(manifest.backupEvery()).isEqualTo(Duration.ofDays(1));
    assertThat(manifest.created()).isEqualTo(1798818261834L);
    assertThat(manifest.windowStart()).isEqualTo(1798818262644L);
    assertThat(manifest.firstTerm()).isEqualTo(1);
    assertThat(manifest.lastSegment()).isEqualTo(1);
    assertThat(manifest.backups()).containsExactly(5L);
    assertThat(manifest.state()).isEqualTo(FolderManifest.State.FOLLOWING);
  }

  @Test
  void rewritingKeepsEveryLineThatPreview7Reads() throws IOException {
    readGolden().write(disk, folder);

    // Preview 7 skips unknown keys, which change only the checksum.
    assertThat(Files.readAllLines(folder.resolve("MANIFEST")))
        .containsAll(PREVIEW_7.lines().filter(line -> !line.startsWith("checksum=")).toList())
        .last()
        .asString()
        .startsWith("checksum=");
  }
}
