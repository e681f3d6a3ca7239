package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.Identity.Starts;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.NonDurableMemoryStorage;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Faulty in-memory storages that each violate one method's contract, without needing a crash.
final class FaultyMemoryStorages {
  private static final String RANDOM_MODEL_TEST = "randomOperationsAndRestartsMatchModel";

  static final List<FaultyStorage> ALL =
      List.of(
          FaultyStorage.of(
              "reports that it exists before bootstrap",
              ExistsTooEarly::new,
              "bootstrapCreatesEmptyStorage"),
          FaultyStorage.of(
              "creates a missing storage on resume",
              CreatesOnResume::new,
              "resumeFailsWhenStorageDoesNotExist"),
          FaultyStorage.of(
              "bootstraps over existing data",
              BootstrapsTwice::new,
              "secondBootstrapFailsAndKeepsData"),
          FaultyStorage.of(
              "opens for any cluster, group or node",
              IgnoresIdentity::new,
              "resumeRejectsWrongClusterGroupOrNode"),
          FaultyStorage.of("can be opened twice", NoLock::new, "openStorageCannotBeOpenedAgain"),
          FaultyStorage.of(
              "never increases its restart counter",
              ConstantRestartCounter::new,
              "restartKeepsIncarnationAndIncreasesCounter",
              "eachBootRecordsUniqueNonce",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "accepts a vote before bootstrap is complete",
              VotesTooEarly::new,
              "rejectsWritesUntilBootstrapIsComplete"),
          FaultyStorage.of(
              "accepts a change to a completed bootstrap",
              AcceptsBootstrapChange::new,
              "bootstrapStateSurvivesRestart"),
          FaultyStorage.of(
              "forgets the boot IDs of peers",
              ForgetsPeerBootIds::new,
              "peerBootIdsSurviveRestart",
              "fullPeerTableEvictsLeastRecentNonMember",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "evicts the boot ID of a member",
              EvictsMembers::new,
              "fullPeerTableEvictsLeastRecentNonMember"),
          FaultyStorage.of(
              "bootstraps instead of joining",
              BootstrapsOnJoin::new,
              "joiningStateSurvivesRestart"),
          FaultyStorage.of(
              "uses the same nonce for every boot", SameNonce::new, "eachBootRecordsUniqueNonce"),
          FaultyStorage.of(
              "ignores fencing", IgnoresFence::new, "fencedStorageRejectsWritesAndReopening"),
          FaultyStorage.of(
              "truncates large payloads", TruncatesPayloads::new, "entriesAreReadByteForByte"),
          FaultyStorage.of(
              "reads twice the bytes that it was asked for",
              ReadsTooMuch::new,
              "readRespectsByteLimitButReturnsAtLeastOneEntry",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "decodes each read from the buffer of the thread's last read",
              ReusesReadBuffer::new,
              "compactionKeepsLaterEntries",
              "readsSucceedDuringConcurrentWrites",
              "entriesAreReadByteForByte",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "keeps the old log suffix after an overwrite",
              () -> new KeepsOldSuffix(1),
              "overwriteTruncatesLaterEntries",
              "overwrittenEntriesNeverReappear",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "keeps the old log suffix from the sixth overwrite on",
              () -> new KeepsOldSuffix(6),
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "completes a write twice", CompletesTwice::new, "eachWriteIsCompletedOnce"),
          FaultyStorage.of(
              "reports no membership entries",
              ForgetsMemberships::new,
              "compactionKeepsLaterEntries",
              "reopenedLogReportsTermsAndMemberships",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "keeps terms in 32 bits",
              ShortTerms::new,
              "termAndVoteSurviveReopening",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "changes the last entry at the fourth start",
              ChangesAtStart::new,
              "repeatedRestartsRecoverSameState",
              RANDOM_MODEL_TEST),
          FaultyStorage.of(
              "cannot read while it writes",
              FailsConcurrentReads::new,
              "readsSucceedDuringConcurrentWrites",
              RANDOM_MODEL_TEST));

  private FaultyMemoryStorages() {}

  /// Base class for providers that override one method with faulty behavior.
  private static class FaultyProvider extends ForwardingStorage.Provider {
    FaultyProvider(StorageProvider place) {
      super(place);
    }
  }

  private static final class ExistsTooEarly extends MemoryMedium {
    @Override
    public StorageProvider process() {
      return new FaultyProvider(super.process()) {
        @Override
        public boolean exists() {
          return true;
        }
      };
    }
  }

  private static final class BootstrapsOnJoin extends MemoryMedium {
    @Override
    public StorageProvider process() {
      return new FaultyProvider(super.process()) {
        @Override
        public RaftStorage join(
            ClusterId cluster, GroupId group, NodeId node, Membership self, RandomGenerator random)
            throws StorageException {
          return bootstrap(cluster, group, node, self, random);
        }
      };
    }
  }

  private static final class EvictsMembers extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public @Nullable Incarnation remember(
            Incarnation of, BootId pair, Predicate<Incarnation> isMember) throws StorageException {
          return super.remember(of, pair, _ -> false);
        }
      };
    }
  }

  private static final class CreatesOnResume extends MemoryMedium {
    @Override
    public StorageProvider process() {
      return new FaultyProvider(super.process()) {
        @Override
        public RaftStorage resume(
            ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
            throws StorageException {
          return delegate.exists()
              ? super.resume(cluster, group, node, random)
              : bootstrap(cluster, group, node, StorageFixture.INITIAL, random);
        }
      };
    }
  }

  private static final class BootstrapsTwice extends MemoryMedium {
    @Override
    public StorageProvider process() {
      return new FaultyProvider(super.process()) {
        @Override
        public RaftStorage bootstrap(
            ClusterId cluster,
            GroupId group,
            NodeId node,
            Membership initial,
            RandomGenerator random)
            throws StorageException {
          if (delegate.exists()) {
            memory = new NonDurableMemoryStorage();
            return memory.bootstrap(cluster, group, node, initial, random);
          }
          return super.bootstrap(cluster, group, node, initial, random);
        }
      };
    }
  }

  private static final class IgnoresIdentity extends MemoryMedium {
    @Override
    public StorageProvider process() {
      return new FaultyProvider(super.process()) {
        @Override
        public RaftStorage resume(
            ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
            throws StorageException {
          return super.resume(
              StorageFixture.CLUSTER, StorageFixture.GROUP, StorageFixture.NODE, random);
        }
      };
    }
  }

  private static final class NoLock extends MemoryMedium {
    @Override
    public StorageProvider process() {
      return new FaultyProvider(super.process()) {
        @Override
        public RaftStorage resume(
            ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
            throws StorageException {
          release();
          return super.resume(cluster, group, node, random);
        }
      };
    }
  }

  private static final class ConstantRestartCounter extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public Identity identity() {
          Identity now = super.identity();
          return new Identity(
              now.cluster(),
              now.group(),
              now.node(),
              now.incarnation(),
              now.before(),
              now.list(),
              now.founding(),
              new Starts(1, List.of(now.current().nonce())),
              now.past(),
              now.fence());
        }
      };
    }
  }

  private static final class VotesTooEarly extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public void saveBallot(Ballot ballot, Completion done) {
          if (identity().founding().isComplete()) {
            super.saveBallot(ballot, done);
          } else {
            done.completed(null);
          }
        }
      };
    }
  }

  private static final class AcceptsBootstrapChange extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public void saveFounding(Founding next) throws StorageException {
          if (!identity().founding().isComplete()) {
            super.saveFounding(next);
          }
        }
      };
    }
  }

  private static final class ForgetsPeerBootIds extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public Map<Incarnation, BootId> remembered() {
          return Map.of();
        }
      };
    }
  }

  private static final class SameNonce extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public Identity identity() {
          Identity now = super.identity();
          int starts = (int) now.startCounter();
          return new Identity(
              now.cluster(),
              now.group(),
              now.node(),
              now.incarnation(),
              now.before(),
              now.list(),
              now.founding(),
              new Starts(starts, Collections.nCopies(starts, 7L)),
              now.past(),
              now.fence());
        }
      };
    }
  }

  private static final class IgnoresFence extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public void fence(String why) {}
      };
    }
  }

  private static final class TruncatesPayloads extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
          EntryBatch intact = super.read(firstIndex, maxBytes);
          return intact.count() == 1 && intact.byteLength() > 100_000
              ? TestEntries.one(
                  firstIndex, intact.last().term(), EntryType.COMMAND, new byte[65_536])
              : intact;
        }
      };
    }
  }

  private static final class ReusesReadBuffer extends MemoryMedium {
    private static final ThreadLocal<byte[]> BUFFER =
        ThreadLocal.withInitial(() -> new byte[5 << 20]);

    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
          ByteBuffer buffer = ByteBuffer.wrap(BUFFER.get());
          super.read(firstIndex, maxBytes).writeTo(buffer::put);
          try {
            return EntryBatch.decode(BUFFER.get(), 0, buffer.position());
          } catch (CorruptFrameException e) {
            throw new AssertionError(e);
          }
        }
      };
    }
  }

  private static final class ReadsTooMuch extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
          return super.read(firstIndex, maxBytes * 2);
        }
      };
    }
  }

  private static final class KeepsOldSuffix extends MemoryMedium {
    private int left;

    KeepsOldSuffix(int overwrite) {
      left = overwrite;
    }

    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
          EntryBatch first = batches.getFirst();
          EntryBatch suffix = EntryBatch.EMPTY;
          try {
            if (!super.read(first.firstIndex(), 1).isEmpty() && --left == 0) {
              suffix = super.read(first.lastIndex() + 1, 1 << 20);
              left = 1;
            }
          } catch (StorageException e) {
            done.completed(e);
            return;
          }
          super.append(batches, commitIndex, done);
          long last = batches.getLast().lastIndex();
          if (!suffix.isEmpty() && suffix.lastIndex() > last) {
            super.append(List.of(suffix.range(last + 1, suffix.lastIndex())), commitIndex, _ -> {});
          }
        }
      };
    }
  }

  private static final class CompletesTwice extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public void idle(long commitIndex, Completion done) {
          super.idle(commitIndex, done);
          done.completed(null);
        }
      };
    }
  }

  private static final class ForgetsMemberships extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public LogShape log() {
          LogShape all = super.log();
          return new LogShape(all.before(), all.runs(), List.of(), all.lastTime());
        }
      };
    }
  }

  private static final class ShortTerms extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        @Override
        public void saveBallot(Ballot ballot, Completion done) {
          super.saveBallot(new Ballot((int) ballot.term(), ballot.votedFor()), done);
        }
      };
    }
  }

  private static final class ChangesAtStart extends MemoryMedium {
    private int idleStarts;

    @Override
    RaftStorage wrap(RaftStorage storage) {
      long last = storage.log().last().index();
      if (last > 0 && ++idleStarts == 4) {
        EntryBatch other =
            TestEntries.one(last, storage.log().last().term(), EntryType.NO_OP, new byte[0]);
        storage.append(List.of(other), 0, _ -> {});
      }
      return new ForwardingStorage(storage) {
        @Override
        public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
          idleStarts = 0;
          super.append(batches, commitIndex, done);
        }

        @Override
        public void saveBallot(Ballot ballot, Completion done) {
          idleStarts = 0;
          super.saveBallot(ballot, done);
        }
      };
    }
  }

  private static final class FailsConcurrentReads extends MemoryMedium {
    @Override
    RaftStorage wrap(RaftStorage storage) {
      return new ForwardingStorage(storage) {
        private final CountDownLatch overlapped = new CountDownLatch(1);
        private volatile boolean writing;
        private volatile boolean shared;
        private final Thread writer = Thread.currentThread();

        @Override
        public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
          writing = true;
          try {
            if (shared && !overlapped.await(10, TimeUnit.SECONDS)) {
              throw new AssertionError("no read overlapped with the write");
            }
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
          writing = false;
          super.append(batches, commitIndex, done);
        }

        @Override
        public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
          if (!Thread.currentThread().equals(writer)) {
            shared = true;
          }
          if (writing) {
            overlapped.countDown();
            throw new StorageException("busy");
          }
          return super.read(firstIndex, maxBytes);
        }
      };
    }
  }
}
