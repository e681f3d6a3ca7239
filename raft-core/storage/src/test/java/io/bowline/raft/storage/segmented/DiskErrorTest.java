package io.bowline.raft.storage.segmented;

import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static io.bowline.raft.storage.directory.StorageFixture.tryAppend;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests that only resource shortages are retried, and other disk errors are fatal (durability.md
/// rule D-e).
class DiskErrorTest {
  /// While this is set, every file creation on [#failingDisk] throws it.
  private @Nullable IOException createFailure;

  private Disk failingDisk() {
    createFailure = null;
    return new InterceptingDisk(new CrashDisk())
        .before(
            Operation.CREATE,
            _ -> {
              if (createFailure != null) {
                throw createFailure;
              }
            });
  }

  @Test
  void appendWaitsWhileDiskOrQuotaIsFull() throws Exception {
    for (String message : List.of("No space left on device", "Disk quota exceeded")) {
      Disk disk = failingDisk();
      RaftStorage storage = StorageFixture.bootstrap(disk, SMALL);
      List<@Nullable IOException> spaceEvents = new ArrayList<>();
      storage.onDiskSpace(spaceEvents::add);
      saveBallot(storage, 1);
      createFailure = new FileSystemException("x.ready", null, message);
      append(storage, Entries.batch(1, 1, 1, 45_000)); // triggers preparation of the next segment
      assertThat(spaceEvents).hasSize(1);

      List<@Nullable IOException> done = new ArrayList<>();
      storage.append(List.of(Entries.batch(2, 1, 1, 45_000)), 0, done::add);
      assertThat(done).isEmpty();
      createFailure = null;
      storage.retryAllocation();
      assertThat(done).containsExactly((IOException) null);
    }
  }

  @Test
  void otherPreallocationErrorsAreFatal() throws Exception {
    for (IOException error :
        List.of(
            new IOException("Input/output error"),
            new FileSystemException("x.ready", null, "Read-only file system"),
            new ClosedChannelException())) {
      Disk disk = failingDisk();
      RaftStorage storage = StorageFixture.bootstrap(disk, SMALL);
      List<@Nullable IOException> spaceEvents = new ArrayList<>();
      storage.onDiskSpace(spaceEvents::add);
      saveBallot(storage, 1);
      createFailure = error;
      append(storage, Entries.batch(1, 1, 1, 45_000));

      assertThat(spaceEvents).as("reported space shortages").isEmpty();
      IOException reported = tryAppend(storage, Entries.batch(2, 1, 1, 10));
      assertThat(reported).isInstanceOf(StorageException.class).hasCause(error);
      assertThat(((StorageException) reported).retryable()).isFalse();
      storage.close();
    }
  }

  @Test
  void writeAfterFatalErrorIsNeverRetryable() {
    FailureLatch failureLatch = new FailureLatch();
    failureLatch.record(new IOException("No space left on device"));
    List<@Nullable IOException> reported = new ArrayList<>();
    assertThat(failureLatch.rejectIfSet(reported::add)).isTrue();
    assertThat(((StorageException) reported.getFirst()).retryable()).isFalse();
  }
}
