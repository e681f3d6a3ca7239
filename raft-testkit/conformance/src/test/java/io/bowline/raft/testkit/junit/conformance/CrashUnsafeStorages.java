package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.testkit.NonDurableMemoryStorage;
import io.bowline.raft.testkit.engine.Prng;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Faulty in-memory storages that lose data or restore stale data after a process kill or power
/// cut.
final class CrashUnsafeStorages {
  private static final String RANDOM_MODEL_TEST = "randomOperationsAndRestartsMatchModel";
  private static final int SMALL = 64;

  static final List<FaultyStorage> ALL =
      List.of(
          FaultyStorage.of(
              "loses small entries on a process kill",
              () -> new LosesSmallEntries(StorageIdentityContract.StopMode.KILL),
              "installedSnapshotReplacesWholeLog",
              "resumeDiscardsLogThatLacksNewestSnapshot",
              "completedWritesSurviveProcessKill",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "loses small entries on a power cut",
              () -> new LosesSmallEntries(StorageIdentityContract.StopMode.POWER_CUT),
              "installedSnapshotReplacesWholeLog",
              "resumeDiscardsLogThatLacksNewestSnapshot",
              "completedWritesSurvivePowerCut",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "restores overwritten entries after a process kill",
              RestoresOverwrittenEntries::new,
              "overwrittenEntriesNeverReappear",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "makes votes durable only with a new term",
              ForgetsVotes::new,
              "termAndVoteNeverRegress",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "does not fsync the data that it recovers",
              SkipsFsyncOnRecovery::new,
              "recoveredDataSurvivesPowerCut",
              RANDOM_MODEL_TEST));

  private CrashUnsafeStorages() {}

  /// An in-memory stand-in for a disk, whose contents a subclass can replace to simulate entries
  /// that vanish or reappear after a crash.
  private abstract static class RebuildableMedium extends MemoryMedium {
    /// Replaces the storage with a new one that holds the given log, term and vote.
    void rebuild(List<EntryBatch> log, Ballot ballot) {
      try {
        NonDurableMemoryStorage next = new NonDurableMemoryStorage();
        RaftStorage storage =
            next.bootstrap(
                StorageFixture.CLUSTER,
                StorageFixture.GROUP,
                StorageFixture.NODE,
                StorageFixture.INITIAL,
                new Prng(1));
        StorageFixture.completeBootstrap(storage);
        storage.saveBallot(ballot, _ -> {});
        storage.append(log, 0, _ -> {});
        storage.close();
        memory = next;
      } catch (StorageException e) {
        throw new AssertionError(e);
      }
    }

    /// Reads the entire log as one batch per entry.
    List<EntryBatch> entries(RaftStorage storage) {
      List<EntryBatch> all = new ArrayList<>();
      try {
        for (EntryBatch one = storage.read(1, 1); !one.isEmpty(); ) {
          all.add(one);
          one = storage.read(one.lastIndex() + 1, 1);
        }
      } catch (StorageException e) {
        throw new AssertionError(e);
      }
      return all;
    }

    RaftStorage open() {
      try {
        return memory.resume(
            StorageFixture.CLUSTER, StorageFixture.GROUP, StorageFixture.NODE, new Prng(1));
      } catch (StorageException e) {
        throw new AssertionError(e);
      }
    }
  }

  private static final class LosesSmallEntries extends RebuildableMedium {
    private final StorageIdentityContract.StopMode when;
    private boolean appended;

    LosesSmallEntries(StorageIdentityContract.StopMode when) {
      this.when = when;
    }

    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
          appended = true;
          super.append(batches, commitIndex, done);
        }
      };
    }

    private void lose() {
      if (!appended) {
        return;
      }
      RaftStorage storage = open();
      List<EntryBatch> all = entries(storage);
      Ballot ballot = storage.ballot();
      while (!all.isEmpty() && all.getLast().byteLength() < SMALL) {
        all.removeLast();
      }
      rebuild(all, ballot);
    }

    @Override
    public void killProcess() {
      super.killProcess();
      if (when == StorageIdentityContract.StopMode.KILL) {
        lose();
      }
    }

    @Override
    public void powerCut() {
      super.powerCut();
      if (when == StorageIdentityContract.StopMode.POWER_CUT) {
        lose();
      }
    }
  }

  private static final class RestoresOverwrittenEntries extends RebuildableMedium {
    private EntryBatch old = EntryBatch.EMPTY;

    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
          try {
            EntryBatch suffix = super.read(batches.getFirst().lastIndex() + 1, 1 << 20);
            old = suffix.isEmpty() ? old : suffix;
          } catch (StorageException e) {
            throw new AssertionError(e);
          }
          super.append(batches, commitIndex, done);
        }
      };
    }

    @Override
    public void killProcess() {
      super.killProcess();
      if (old.isEmpty()) {
        return;
      }
      RaftStorage storage = open();
      List<EntryBatch> all = entries(storage);
      for (EntryBatch back = old; !back.isEmpty() && back.firstIndex() == all.size() + 1L; ) {
        all.add(back);
        back = EntryBatch.EMPTY;
      }
      rebuild(all, storage.ballot());
    }
  }

  private static final class ForgetsVotes extends RebuildableMedium {
    private @Nullable Ballot durable;

    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public Ballot ballot() {
          Ballot found = super.ballot();
          return durable != null && durable.term() == found.term() ? durable : found;
        }

        @Override
        public void saveBallot(Ballot ballot, Completion done) {
          if (durable == null || ballot.term() > durable.term()) {
            durable = ballot;
          }
          super.saveBallot(ballot, done);
        }

        @Override
        public void close() {
          durable = null;
          super.close();
        }
      };
    }

    @Override
    public void killProcess() {
      super.killProcess();
      durable = null;
    }
  }

  private static final class SkipsFsyncOnRecovery extends RebuildableMedium {
    private boolean killed;
    private boolean cached;

    @Override
    RaftStorage wrap(RaftStorage storage) {
      cached = killed;
      killed = false;
      return new ForwardingStorage(storage) {
        @Override
        public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
          cached = false;
          super.append(batches, commitIndex, done);
        }

        @Override
        public void saveBallot(Ballot ballot, Completion done) {
          cached = false;
          super.saveBallot(ballot, done);
        }
      };
    }

    @Override
    public void killProcess() {
      super.killProcess();
      killed = true;
    }

    @Override
    public void powerCut() {
      super.powerCut();
      if (cached) {
        RaftStorage storage = open();
        List<EntryBatch> all = entries(storage);
        EntryBatch last = all.removeLast();
        all.add(
            TestEntries.one(last.lastIndex(), last.last().term(), EntryType.NO_OP, new byte[0]));
        rebuild(all, storage.ballot());
        cached = false;
      }
    }
  }
}
