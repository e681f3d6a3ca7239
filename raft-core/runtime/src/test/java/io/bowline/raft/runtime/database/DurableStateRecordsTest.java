package io.bowline.raft.runtime.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.core.Effect;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.log.EntryEncoder;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that the bookkeeping which the library stores in a durable state machine can be read back,
/// and is rejected if it does not match the node's log.
class DurableStateRecordsTest {
  private static final SessionKey KEY = new SessionKey(3, 4);

  private final Store store = new Store();
  private final RaftStorage storage = logOfTwoTerms();

  DurableStateRecordsTest() throws StorageException {}

  /// An in-memory record store with hex-encoded keys.
  private static final class Store implements Applier.Durable {
    final Map<String, byte[]> values = new TreeMap<>();

    @Override
    public List<StateRecord> stored() {
      return values.entrySet().stream()
          .map(one -> StateRecord.put(HexFormat.of().parseHex(one.getKey()), one.getValue()))
          .toList();
    }

    @Override
    public void store(List<StateRecord> changes) {
      changes.forEach(change ->
          values.compute(HexFormat.of().formatHex(change.key()), (_, _) -> change.value()));
    }
  }

  /// Creates a snapshot at index 10 of term 3, entries 11-12 in term 3, and entries 13-14 in term
  /// 4.
  private static RaftStorage logOfTwoTerms() throws StorageException {
    CrashDisk disk = new CrashDisk();
    try (RaftStorage first = StorageFixture.bootstrap(disk)) {
      StorageFixture.saveBallot(first, 4);
      Snapshots.publish(Objects.requireNonNull(first.snapshots()), 10, 0, 1);
      first.resetAfter(Snapshots.meta(10), failure -> assertThat(failure).isNull());
      StorageFixture.append(first, Entries.batch(11, 3, 2, 1), Entries.batch(13, 4, 2, 1));
    }
    return StorageFixture.resume(disk);
  }

  private DurableStateRecords open() throws StorageException {
    return new DurableStateRecords(store, storage, StorageFixture.bootstrapRecord(storage), false);
  }

  private SnapshotMeta persistedPrefix() throws StorageException {
    return Objects.requireNonNull(open().persistedPrefix());
  }

  private static void recordReply(
      SessionTable sessions, long sequence, long lowestWanted, Payload reply) {
    SessionHeader header = new SessionHeader(7, KEY, sequence, lowestWanted);
    sessions.lookup(header, 100 + sequence);
    sessions.record(header, 7 + sequence, reply);
  }

  @ParameterizedTest
  @CsvSource({"9, 2", "10, 3", "11, 3", "12, 3", "13, 4", "14, 4"})
  void acceptsStoredStateWhoseLastAppliedEntryIsInTheLogOrCompacted(long index, long term)
      throws StorageException {
    store.store(open().recordsFor(Entries.batch(index, term, 1, 1)));

    assertThat(persistedPrefix().last()).isEqualTo(new EntryId(index, term));
    assertThat(persistedPrefix().replicatedTime()).isEqualTo(index * 1000);
    assertThat(persistedPrefix().membership())
        .isEqualTo(
            new EntryBatch.MembershipAt(EntryId.ZERO, StorageFixture.bootstrapRecord(storage)));
    assertThat(open().isRestoreIncomplete()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "10, 2, another entry",
    "11, 4, another entry",
    "12, 4, another entry",
    "14, 3, another entry",
    "15, 4, ends at 14@4"
  })
  void rejectsStateFromDifferentLog(long index, long term, String why) throws StorageException {
    store.store(open().recordsFor(Entries.batch(index, term, 1, 1)));

    assertThatThrownBy(this::open).isInstanceOf(StorageException.class).hasMessageContaining(why);
  }

  @Test
  void membershipAndSessionsSurviveReload() throws StorageException {
    Membership changed =
        new Membership(
            StorageFixture.bootstrapRecord(storage).members(),
            new GroupSettings(1L << 40, 5, 6, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1));
    DurableStateRecords first = open();
    first.sessions().open(7, new SessionOpening(KEY, ""), 100);
    recordReply(first.sessions(), 1, 1, Payload.of(new byte[5]));
    store.store(
        first.recordsFor(
            EntryEncoder.encode(new Effect.AppendOwn(1, new EntryId(11, 3), changed, 1))));
    recordReply(first.sessions(), 2, 2, SessionTable.UNENCODABLE);
    recordReply(first.sessions(), 3, 2, Payload.of(new byte[] {1, 2}));
    store.store(first.recordsFor(Entries.batch(12, 3, 1, 1)));

    assertThat(persistedPrefix().membership())
        .isEqualTo(new EntryBatch.MembershipAt(new EntryId(11, 3), changed));
    assertThat(open().sessions().maxReplies()).isEqualTo(6);
    assertThat(open().sessions().hash()).isEqualTo(first.sessions().hash());
    assertThat(store.values).as("position, membership, a session, two replies").hasSize(5);
    assertThat(first.recordsFor(Entries.batch(13, 4, 1, 1)))
        .as("nothing is written twice")
        .hasSize(1);
  }

  @Test
  void restoreReplacesAllPreviousRecords() throws Exception {
    DurableStateRecords state = open();
    assertThat(state.isRestoreIncomplete()).isFalse();
    state.sessions().open(2, new SessionOpening(new SessionKey(1, 1), ""), 1);
    store.store(state.recordsFor(Entries.batch(2, 1, 1, 1)));
    state.sessions().open(3, new SessionOpening(new SessionKey(2, 2), ""), 1);
    SessionTable restored = new SessionTable(GroupSettings.defaults());
    restored.open(7, new SessionOpening(KEY, ""), 100);
    recordReply(restored, 1, 1, Payload.of(new byte[5]));

    state.markIncomplete();
    state.onRestored(Snapshots.meta(10), restored);
    assertThat(open().isRestoreIncomplete()).isTrue();
    assertThat(open().persistedPrefix()).isNull();
    store.store(state.recordsFor(Entries.batch(11, 3, 1, 1)));

    assertThat(persistedPrefix().last()).isEqualTo(new EntryId(11, 3));
    assertThat(persistedPrefix().membership()).isEqualTo(Snapshots.meta(10).membership());
    assertThat(open().sessions().hash()).isEqualTo(restored.hash());
    recordReply(restored, 2, 1, Payload.EMPTY);
    store.store(state.recordsFor(Entries.batch(12, 3, 1, 1)));
    assertThat(open().sessions().hash()).isEqualTo(restored.hash());
  }

  @Test
  void rejectsMalformedRecordsAndSuggestsRemedy() throws StorageException {
    DurableStateRecords state = open();
    state.sessions().open(7, new SessionOpening(KEY, ""), 100);
    recordReply(state.sessions(), 1, 1, Payload.EMPTY);
    store.store(state.recordsFor(Entries.batch(11, 3, 1, 1)));

    new TreeMap<>(store.values)
        .forEach((key, intact) -> {
          for (int more : new int[] {-1, 1}) {
            store.values.put(key, Arrays.copyOf(intact, intact.length + more));
            assertThatThrownBy(this::open)
                .as(key)
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("may be the only copy");
          }
          store.values.put(key, intact);
        });
    Objects.requireNonNull(store.values.get("00"))[0]++;
    assertThatThrownBy(this::open).hasMessageContaining("version");
    store.values.remove("00");
    assertThatThrownBy(this::open).hasMessageContaining("no position");
  }
}
