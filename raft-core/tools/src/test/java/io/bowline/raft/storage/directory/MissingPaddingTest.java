package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.ReadOnlyLog;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/// Tests the offline readers on a log whose file ends, after a power cut, at its last entry.
class MissingPaddingTest {
  private static final Path SEGMENT = StorageFixture.segment(1);
  private static final String LAST_PAYLOAD = "3@3".repeat(4);

  private final HostFixture hosts = new HostFixture();
  private CrashDisk disk = hosts.disk;

  @Test
  void recoverySavesTheEntriesThatItDrops() throws IOException {
    writeOwnLog();
    hosts.drill.stopBefore = new EntryId(2, 3);
    hosts.drill.acceptsLoss = true;

    hosts.drill.run(disk, DIRECTORY);

    assertThat(disk.list(DIRECTORY)).anyMatch(name -> name.startsWith("dropped-"));
    assertThat(StorageFixture.resume(disk).log().last()).isEqualTo(new EntryId(2, 1_000_003));
  }

  @Test
  void readerReturnsEveryEntryButFailsIfOneByteOfThemIsMissing() throws IOException {
    RaftStorage storage = writeOwnLog();
    LogDirectory files =
        new LogDirectory(disk, StorageFixture.LOG, StorageFixture.SMALL, Runnable::run);
    files.findIntactPrefix(storage.identity(), 0, EntryId.ZERO);
    try (ReadOnlyLog log = files.view()) {
      assertThat(log.read(1, 1 << 20).lastIndex()).isEqualTo(3);
    }

    byte[] bytes = disk.content(SEGMENT);
    disk.overwrite(SEGMENT, Arrays.copyOf(bytes, bytes.length - 1));
    try (ReadOnlyLog log = files.view()) {
      assertThatThrownBy(() -> log.read(1, 1 << 20)).hasMessageContaining("cannot decode");
    }
  }

  @Test
  void hostDirectoryKeepsEveryEntry() throws IOException {
    hosts.create("a", 3);
    hosts.append("a", 1, Entries.batch(2, 3, 2, LAST_PAYLOAD.length()));
    cutPadding();
    CrashDisk left = disk.afterProcessCrash();

    assertThat(SharedLogInspection.open(left, DIRECTORY).read(GroupId.of("a"), 3, 100).lastIndex())
        .isEqualTo(3);
    assertThat(hosts.drill.run(left, DIRECTORY)).contains("recovers a on n1, from n1's log at 3@3");
  }

  private RaftStorage writeOwnLog() throws IOException {
    CrashDisk running = new CrashDisk();
    RaftStorage storage = StorageFixture.bootstrap(running);
    StorageFixture.saveBallot(storage, 3);
    StorageFixture.append(storage, Entries.batch(1, 3, 3, LAST_PAYLOAD.length()));
    disk = running.afterProcessCrash();
    cutPadding();
    return storage;
  }

  private void cutPadding() {
    byte[] bytes = disk.content(SEGMENT);
    int end = new String(bytes, ISO_8859_1).lastIndexOf(LAST_PAYLOAD) + LAST_PAYLOAD.length();
    disk.overwrite(SEGMENT, Arrays.copyOf(bytes, end));
  }
}
