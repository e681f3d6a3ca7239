package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RaftStorage.DiskSpaceListener;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// Faulty storages, each made by wrapping the production storage or its disk to introduce one
/// defect.
final class FaultyDiskStorages {
  private static final Path DIRECTORY = Path.of("/data/kit");

  static final List<FaultyStorage> ALL =
      List.of(
          FaultyStorage.of(
              "acknowledges before it writes",
              () -> StorageMedium.onDisk(disk -> wrappedStorage(disk, AcknowledgesEarly::new)),
              "crashAtAnyDiskMutationKeepsCompletedWrites",
              // The tests listed below also crash the storage during an append, so they are
              // expected to detect this defect too.
              "recoveredDataSurvivesPowerCut",
              "tornWriteNeverExposesPartialEntry",
              "allWritesFailAfterWriteOrFsyncFailure",
              "recoversFromCrashDuringRecovery",
              "openFailsWhenRecoveryCannotWrite",
              "fullDiskNotifiesListenerAndDelaysWrite"),
          FaultyStorage.of(
              "recovers a torn entry as if it were intact",
              FaultyDiskStorages::torn,
              "tornWriteNeverExposesPartialEntry",
              "recoversFromCrashDuringRecovery"),
          FaultyStorage.of(
              "retries a failed fsync",
              () -> StorageMedium.onDisk(disk -> productionStorage(new RetriesFsync(disk))),
              "allWritesFailAfterWriteOrFsyncFailure",
              "openFailsWhenRecoveryCannotWrite"),
          FaultyStorage.of(
              "cannot open after a crash during recovery",
              () -> StorageMedium.onDisk(FailsAfterInterruptedRecovery::new),
              "recoversFromCrashDuringRecovery"),
          FaultyStorage.of(
              "ignores fsync failures during recovery",
              () -> StorageMedium.onDisk(IgnoresRecoveryFsyncFailure::new),
              "openFailsWhenRecoveryCannotWrite"),
          FaultyStorage.of(
              "treats an interrupted bootstrap as an existing storage",
              () -> StorageMedium.onDisk(AcceptsPartialBootstrap::new),
              "storageIsUsableAfterCrashDuringBootstrap"),
          FaultyStorage.of(
              "does not report a full disk",
              () -> StorageMedium.onDisk(disk -> wrappedStorage(disk, HidesFullDisk::new)),
              "fullDiskNotifiesListenerAndDelaysWrite"));

  private FaultyDiskStorages() {}

  private static StorageProvider productionStorage(Disk disk) {
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(64 << 10);
    return new SegmentedStorage(disk, DIRECTORY, options, Runnable::run);
  }

  /// Wraps an open storage to introduce a defect.
  private interface StorageWrapper {
    RaftStorage wrap(RaftStorage storage);
  }

  private static StorageProvider wrappedStorage(Disk disk, StorageWrapper wrapper) {
    return new ForwardingStorage.Provider(productionStorage(disk)) {
      @Override
      RaftStorage wrap(RaftStorage storage) {
        return wrapper.wrap(storage);
      }
    };
  }

  private static final class AcknowledgesEarly extends ForwardingStorage {
    AcknowledgesEarly(RaftStorage storage) {
      super(storage);
    }

    @Override
    public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
      List<IOException> failures = new ArrayList<>();
      done.completed(null);
      super.append(batches, commitIndex, failures::add);
    }
  }

  private static final class HidesFullDisk extends ForwardingStorage {
    HidesFullDisk(RaftStorage storage) {
      super(storage);
    }

    @Override
    public void onDiskSpace(DiskSpaceListener listener) {
      super.onDiskSpace(_ -> {});
    }
  }

  /// Imitates a storage without checksums, which recovers a torn entry with only part of its
  /// payload.
  private static StorageMedium torn() {
    List<EntryBatch> inFlight = new ArrayList<>();
    return StorageMedium.onDisk(
        disk -> wrappedStorage(disk, storage -> new RecoversTornEntry(storage, inFlight)));
  }

  private static final class RecoversTornEntry extends ForwardingStorage {
    private final List<EntryBatch> inFlight;
    private final EntryBatch half;

    RecoversTornEntry(RaftStorage storage, List<EntryBatch> inFlight) {
      super(storage);
      this.inFlight = inFlight;
      this.half = half();
      inFlight.clear();
    }

    private EntryBatch half() {
      EntryId last = super.log().last();
      if (super.report().tornBytes() == 0
          || inFlight.isEmpty()
          || inFlight.getFirst().firstIndex() != last.index() + 1) {
        return EntryBatch.EMPTY;
      }
      EntryBatch cut = inFlight.getFirst();
      byte[] some = TestEntries.payload(cut.firstIndex(), cut.last().term(), 7);
      EntryBatch found =
          TestEntries.one(cut.firstIndex(), cut.last().term(), EntryType.COMMAND, some);
      super.append(List.of(found), 0, _ -> {});
      return found;
    }

    @Override
    public LogShape log() {
      LogShape intact = super.log();
      if (half.isEmpty()) {
        return intact;
      }
      List<TermRun> runs = new ArrayList<>(intact.runs());
      runs.addAll(half.termRuns());
      return new LogShape(intact.before(), runs, intact.memberships(), half.lastTime());
    }

    @Override
    public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
      inFlight.clear();
      inFlight.addAll(batches);
      super.append(
          batches,
          commitIndex,
          failure -> {
            inFlight.clear();
            done.completed(failure);
          });
    }
  }

  /// A faulty disk that retries a failed fsync and so loses data. The retry succeeds without
  /// writing anything, because the failure marked the pages clean.
  private static final class RetriesFsync extends FsyncInterceptingDisk {
    RetriesFsync(Disk disk) {
      super(disk);
    }

    @Override
    void force(DiskFile file) throws IOException {
      try {
        super.force(file);
      } catch (IOException _) {
        super.force(file);
      }
    }
  }

  private static final class FailsAfterInterruptedRecovery extends ForwardingStorage.Provider {
    private static final Path MARKER_FILE = DIRECTORY.resolve("starting");
    private final Disk disk;

    FailsAfterInterruptedRecovery(Disk disk) {
      super(productionStorage(disk));
      this.disk = disk;
    }

    @Override
    public RaftStorage resume(ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
        throws StorageException {
      try {
        if (disk.exists(MARKER_FILE)) {
          throw new StorageException("an earlier recovery did not finish");
        }
        disk.create(MARKER_FILE).close();
        try {
          return super.resume(cluster, group, node, random);
        } finally {
          disk.delete(MARKER_FILE);
          disk.syncDirectory(DIRECTORY);
        }
      } catch (StorageException e) {
        throw e;
      } catch (IOException e) {
        throw new StorageException("cannot start", e);
      }
    }
  }

  private static final class IgnoresRecoveryFsyncFailure extends ForwardingStorage.Provider {
    private final Lenient disk;

    IgnoresRecoveryFsyncFailure(Disk disk) {
      this(new Lenient(disk));
    }

    private IgnoresRecoveryFsyncFailure(Lenient disk) {
      super(productionStorage(disk));
      this.disk = disk;
    }

    @Override
    public RaftStorage resume(ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
        throws StorageException {
      disk.starting = true;
      try {
        return super.resume(cluster, group, node, random);
      } finally {
        disk.starting = false;
      }
    }

    private static final class Lenient extends FsyncInterceptingDisk {
      private boolean starting;

      Lenient(Disk disk) {
        super(disk);
      }

      @Override
      void force(DiskFile file) throws IOException {
        try {
          super.force(file);
        } catch (IOException e) {
          if (!starting) {
            throw e;
          }
        }
      }
    }
  }

  private static final class AcceptsPartialBootstrap extends ForwardingStorage.Provider {
    private final Disk disk;

    AcceptsPartialBootstrap(Disk disk) {
      super(productionStorage(disk));
      this.disk = disk;
    }

    @Override
    public boolean exists() throws StorageException {
      try {
        return disk.exists(DIRECTORY);
      } catch (IOException e) {
        throw new StorageException("cannot check whether the directory exists", e);
      }
    }
  }
}
