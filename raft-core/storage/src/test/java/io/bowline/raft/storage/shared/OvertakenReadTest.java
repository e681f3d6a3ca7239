package io.bowline.raft.storage.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests a read whose segment the cleaner frees after the read has looked up its entries.
class OvertakenReadTest extends SharedLogTestBase {
  private static final int ENTRIES = 60;

  private final InterceptingDisk disk = new InterceptingDisk(new CrashDisk());
  private final Deque<Runnable> background = new ArrayDeque<>();
  private SharedLog log;
  private RaftStorage storage;

  /// Tiny writes leave mostly padding, so the cleaner has work as soon as it runs.
  @BeforeEach
  void fillLog() throws IOException {
    log =
        SharedLog.open(
            StorageFixture.DIRECTORY,
            StorageFixture.CLUSTER,
            StorageFixture.NODE,
            StorageFixture.SMALL,
            new SharedLog.Dependencies(disk, Runnable::run, background::add, random));
    storage = createReplica(log, A);
    for (int index = 1; index <= ENTRIES; index++) {
      append(storage, index, 1, 1, 1);
    }
    assertThat(log.segments.manifest().firstSegment()).isOne();
  }

  private void cleanBeforeNext(Operation operation, long compactUpTo) {
    AtomicBoolean ran = new AtomicBoolean();
    disk.before(
        operation,
        _ -> {
          if (!ran.getAndSet(true)) {
            storage.compact(compactUpTo);
            while (!background.isEmpty()) {
              background.remove().run();
            }
          }
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"OPEN", "READ"})
  void readFindsEntriesThatTheCleanerMoved(Operation overtaken) throws IOException {
    cleanBeforeNext(overtaken, 0);

    assertThat(entries(storage)).isEqualTo(Entries.texts(Entries.batch(1, 1, ENTRIES, 1)));

    assertThat(log.segments.manifest().firstSegment()).isGreaterThan(1);
  }

  @ParameterizedTest
  @EnumSource(names = {"OPEN", "READ"})
  void readOfEntriesThatWereCompactedMeanwhileIsEmpty(Operation overtaken) throws IOException {
    cleanBeforeNext(overtaken, ENTRIES - 1);

    assertThat(Entries.texts(storage.read(1, 10_000))).isEmpty();

    assertThat(log.segments.manifest().firstSegment()).isGreaterThan(1);
  }
}
