package io.bowline.raft.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.group.IdentityFile;
import io.bowline.raft.storage.group.TermVoteFile;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Constants and helpers for testing one node's storage, usually on a [CrashDisk].
public final class StorageFixture {
  public static final ClusterId CLUSTER = ClusterId.of("c1");
  public static final GroupId GROUP = GroupId.of("g1");
  public static final NodeId NODE = NodeId.of("n1");

  /// At feature level 1, like the golden files, so that a test can raise it.
  public static final Membership INITIAL =
      Membership.of(Member.voter(NODE, "localhost:1"), Member.voter(NodeId.of("n2"), "localhost:2"))
          .withFeatureLevel(1);

  public static final Peer SELF = new Peer(NODE, new Incarnation(5, 6));
  public static final Peer OTHER = new Peer(NodeId.of("n2"), new Incarnation(7, 8));
  public static final Path DIRECTORY = Path.of("/data/n1");
  public static final Path IDENTITY = DIRECTORY.resolve(IdentityFile.NAME);
  public static final Path BALLOT = DIRECTORY.resolve(TermVoteFile.NAME);
  public static final Path BALLOT_COPY = DIRECTORY.resolve(TermVoteFile.COPY);
  public static final Path LOG = DIRECTORY.resolve("log");
  public static final StorageOptions SMALL = StorageOptions.defaults().withSegmentBytes(64 << 10);

  /// Packs blocks at 512 bytes, for tests that damage or count the bytes at given offsets.
  public static final StorageOptions PACKED = StorageOptions.defaults().withBlockAlignment(512);

  public static final StorageOptions SMALL_PACKED = SMALL.withBlockAlignment(512);

  private StorageFixture() {}

  public static String segmentName(long number) {
    return String.format(Locale.ROOT, "%020d.log", number);
  }

  public static Path segment(long number) {
    return LOG.resolve(segmentName(number));
  }

  public static SegmentedStorage on(Disk disk) {
    return on(disk, StorageOptions.defaults());
  }

  public static SegmentedStorage on(Disk disk, StorageOptions options) {
    return new SegmentedStorage(disk, DIRECTORY, options, Runnable::run);
  }

  public static RaftStorage bootstrap(Disk disk) throws StorageException {
    return bootstrap(disk, StorageOptions.defaults());
  }

  public static RaftStorage bootstrap(Disk disk, StorageOptions options) throws StorageException {
    return completeBootstrap(
        on(disk, options).bootstrap(CLUSTER, GROUP, NODE, INITIAL, new SplittableRandom(1)));
  }

  /// Completes bootstrap unless it is already complete.
  public static RaftStorage completeBootstrap(RaftStorage storage) throws StorageException {
    if (!storage.identity().founding().isComplete()) {
      storage.saveFounding(Founding.complete(bootstrapRecord(storage)));
    }
    return storage;
  }

  /// Returns the initial membership of a group that consists of this replica and [#OTHER].
  public static Membership bootstrapRecord(RaftStorage storage) {
    return INITIAL
        .naming(NODE, storage.identity().incarnation())
        .naming(OTHER.id(), OTHER.incarnation());
  }

  public static RaftStorage resume(CrashDisk disk) throws StorageException {
    return resume(disk, StorageOptions.defaults());
  }

  public static RaftStorage resume(CrashDisk disk, StorageOptions options) throws StorageException {
    SplittableRandom random = new SplittableRandom(disk.files().hashCode());
    return on(disk, options).resume(CLUSTER, GROUP, NODE, random);
  }

  /// Appends the batches; returns the failure, or null on success.
  public static @Nullable IOException tryAppend(RaftStorage storage, EntryBatch... batches) {
    List<@Nullable IOException> results = new ArrayList<>();
    storage.append(List.of(batches), 0, results::add);
    assertThat(results).hasSize(1);
    return results.getFirst();
  }

  public static void append(RaftStorage storage, EntryBatch... batches) {
    assertThat(tryAppend(storage, batches)).isNull();
  }

  public static void append(RaftStorage storage, long commit, EntryBatch batch) {
    List<@Nullable IOException> results = new ArrayList<>();
    storage.append(List.of(batch), commit, results::add);
    assertThat(results).containsExactly((IOException) null);
  }

  public static @Nullable IOException trySaveBallot(RaftStorage storage, Ballot ballot) {
    List<@Nullable IOException> results = new ArrayList<>();
    storage.saveBallot(ballot, results::add);
    assertThat(results).hasSize(1);
    return results.getFirst();
  }

  public static void saveBallot(RaftStorage storage, long term) {
    assertThat(trySaveBallot(storage, new Ballot(term, SELF))).isNull();
  }

  public static void idle(RaftStorage storage) {
    List<@Nullable IOException> results = new ArrayList<>();
    storage.idle(0, results::add);
    assertThat(results).containsExactly((IOException) null);
  }

  /// Reads the entire log as `index@term:length` strings, checking that it has no gaps.
  public static List<String> contents(RaftStorage storage) throws StorageException {
    List<String> all = new ArrayList<>();
    EntryId last = EntryId.ZERO;
    while (true) {
      EntryBatch batch = storage.read(all.size() + 1L, 10_000);
      if (batch.isEmpty()) {
        return all;
      }
      all.addAll(Entries.texts(batch));
      last = batch.last();
      assertThat(last.index()).isEqualTo(all.size());
    }
  }

  /// Like [#contents], and also checks that the recovered log summary matches the entries.
  public static List<String> recovered(RaftStorage storage) throws StorageException {
    List<String> all = contents(storage);
    List<String> ids = new ArrayList<>();
    storage
        .log()
        .runs()
        .forEach(run -> {
          for (long index = run.first(); index <= run.last(); index++) {
            ids.add(new EntryId(index, run.term()).toString());
          }
        });
    assertThat(ids).isEqualTo(all.stream().map(text -> text.replaceAll(":.*", "")).toList());
    return all;
  }
}
