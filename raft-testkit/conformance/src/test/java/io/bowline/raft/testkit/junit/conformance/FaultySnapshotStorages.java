package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;

/// Faulty storages that wrap the production storage, and each break a rule about snapshots.
final class FaultySnapshotStorages {
  private static final String COMPACTION = "compactionKeepsLaterEntries";
  private static final String READ_BELOW_START = "readBelowLogStartIsEmpty";
  private static final String RANDOM_MODEL_TEST = "randomOperationsAndRestartsMatchModel";
  private static final String RESUME = "resumeDiscardsLogThatLacksNewestSnapshot";
  private static final String INSTALL = "installedSnapshotReplacesWholeLog";

  static final List<FaultyStorage> ALL =
      List.of(
          FaultyStorage.of(
              "throws at every compaction",
              () -> medium(ThrowsAtCompaction::new),
              COMPACTION,
              READ_BELOW_START,
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "compacts up to the newest snapshot",
              () -> medium(CompactsTooFar::new),
              COMPACTION,
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "gives the log's start the term of its last entry",
              () -> medium(StartsWithLastTerm::new),
              COMPACTION,
              INSTALL,
              RESUME,
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "throws for an index below the log's start",
              () -> medium(ThrowsBelowStart::new),
              READ_BELOW_START,
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "keeps its log when it installs a snapshot within it",
              () -> medium(KeepsConflictingLog::new),
              INSTALL,
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "does not compare its log with the newest snapshot when it resumes",
              FaultySnapshotStorages::ignoresUninstalledSnapshots,
              RESUME,
              RANDOM_MODEL_TEST));

  private FaultySnapshotStorages() {}

  /// Returns a medium with a correct storage that never discards a compacted entry.
  static StorageMedium neverCompacts() {
    return medium(storage ->
        new WithCompaction(storage) {
          @Override
          public void compact(long upTo) {}

          @Override
          public long compactedIndex() {
            return 0;
          }
        });
  }

  private static StorageMedium medium(UnaryOperator<RaftStorage> defect) {
    return medium(disk -> disk, defect);
  }

  /// Returns a medium that simulates no crash, which keeps each run of the kit short.
  private static StorageMedium medium(UnaryOperator<Disk> view, UnaryOperator<RaftStorage> defect) {
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(64 << 10);
    StorageProvider provider =
        StorageMedium.onDisk(disk ->
                new SegmentedStorage(view.apply(disk), Path.of("/kit"), options, Runnable::run))
            .process();
    return () ->
        new ForwardingStorage.Provider(provider) {
          @Override
          RaftStorage wrap(RaftStorage storage) {
            return defect.apply(storage);
          }
        };
  }

  /// Hides the snapshots from recovery until the log depends on one.
  private static StorageMedium ignoresUninstalledSnapshots() {
    AtomicBoolean isNeeded = new AtomicBoolean();
    return medium(
        disk ->
            new ForwardingDisk(disk) {
              @Override
              public List<String> list(Path directory) throws IOException {
                boolean hides = directory.endsWith(SnapshotFiles.DIRECTORY) && !isNeeded.get();
                return hides ? List.of() : super.list(directory);
              }
            },
        opened ->
            new WithCompaction(opened) {
              @Override
              public void compact(long upTo) {
                isNeeded.set(true);
                super.compact(upTo);
              }

              @Override
              public void resetAfter(SnapshotMeta snapshot, Completion done) {
                isNeeded.set(true);
                super.resetAfter(snapshot, done);
              }
            });
  }

  private static class WithCompaction extends ForwardingStorage {
    WithCompaction(RaftStorage storage) {
      super(storage);
    }

    @Override
    public void compact(long upTo) {
      storage.compact(upTo);
    }

    @Override
    public long compactedIndex() {
      return storage.compactedIndex();
    }
  }

  private static final class ThrowsAtCompaction extends WithCompaction {
    ThrowsAtCompaction(RaftStorage storage) {
      super(storage);
    }

    @Override
    public void compact(long upTo) {
      throw new UnsupportedOperationException("compact");
    }
  }

  private static final class CompactsTooFar extends WithCompaction {
    CompactsTooFar(RaftStorage storage) {
      super(storage);
    }

    @Override
    public void compact(long upTo) {
      super.compact(snapshots().namedIndex());
    }
  }

  private static final class StartsWithLastTerm extends WithCompaction {
    StartsWithLastTerm(RaftStorage storage) {
      super(storage);
    }

    @Override
    public LogShape log() {
      LogShape log = super.log();
      long index = log.before().index();
      EntryId before = index == 0 ? EntryId.ZERO : new EntryId(index, log.last().term());
      return new LogShape(before, log.runs(), log.memberships(), log.lastTime());
    }
  }

  private static final class ThrowsBelowStart extends WithCompaction {
    ThrowsBelowStart(RaftStorage storage) {
      super(storage);
    }

    @Override
    public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
      if (firstIndex <= compactedIndex()) {
        throw new StorageException("entry " + firstIndex + " was compacted");
      }
      return super.read(firstIndex, maxBytes);
    }
  }

  private static final class KeepsConflictingLog extends WithCompaction {
    KeepsConflictingLog(RaftStorage storage) {
      super(storage);
    }

    @Override
    public void resetAfter(SnapshotMeta snapshot, Completion done) {
      try {
        if (read(snapshot.last().index(), 1).isEmpty()) {
          super.resetAfter(snapshot, done);
        } else {
          done.completed(null);
        }
      } catch (StorageException e) {
        done.completed(e);
      }
    }
  }
}
