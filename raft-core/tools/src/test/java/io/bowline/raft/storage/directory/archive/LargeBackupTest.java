package io.bowline.raft.storage.directory.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.storage.directory.archive.Archiver.PendingBackup;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LargeBackupTest {
  @Test
  void backupIsFsyncedWhileItIsWritten() throws IOException {
    InterceptingDisk disk = new InterceptingDisk(new CrashDisk());
    ArchiveFixture fixture = new ArchiveFixture(disk);
    fixture.mark(10, 1_000);
    AtomicInteger fsyncs = new AtomicInteger();

    try (PendingBackup backup = fixture.archiver.beginBackup(1_000)) {
      disk.before(Operation.FORCE, _ -> fsyncs.incrementAndGet());
      backup.write(new byte[32 << 20]);

      assertThat(fsyncs).hasValue(1);
    }
  }
}
