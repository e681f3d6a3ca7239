package io.bowline.raft.examples.plugins.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.storage.RaftStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what the storage kit cannot see: SQLite's settings, its errors and corrupt rows.
class SqliteStorageTest {
  private static final ClusterId CLUSTER = ClusterId.of("c");
  private static final GroupId GROUP = GroupId.of("g");
  private static final NodeId NODE = NodeId.of("n1");

  @TempDir private Path directory;

  @Test
  void everyCommitIsFsynced() throws StorageException {
    try (Database database = openDatabase()) {
      assertThat(pragma(database, "journal_mode")).isEqualTo("wal");
      assertThat(pragma(database, "synchronous")).as("2 means FULL").isEqualTo("2");
      assertThat(pragma(database, "fullfsync")).isEqualTo("1");
    }
  }

  @Test
  void fullDatabaseFailsTheWriteAndAllLaterOnes() throws StorageException {
    try (Database database = openDatabase()) {
      database.write(() -> database.execute("CREATE TABLE t(x)"));
      database.execute("PRAGMA max_page_count = 10");

      assertThatThrownBy(
              () -> database.write(() -> database.execute("INSERT INTO t VALUES(zeroblob(1e6))")))
          .isInstanceOf(StorageException.class)
          .hasMessageContaining("SQLITE_FULL");

      assertThatThrownBy(() -> database.write(() -> database.execute("INSERT INTO t VALUES(1)")))
          .hasMessageContaining("SQLITE_FULL");
    }
  }

  @Test
  void appendWithGapChangesNothing() throws StorageException {
    try (RaftStorage storage = bootstrap(directory)) {
      assertThatIllegalArgumentException().isThrownBy(() -> append(storage, entry(1), entry(3)));

      assertThat(storage.read(1, 1_000).isEmpty()).isTrue();
      append(storage, entry(1));
    }
  }

  @Test
  void largeCompactionNeedsBoundedWriteAheadLog() throws IOException {
    try (RaftStorage storage = bootstrap(directory)) {
      appendEntries(storage, 60_000);

      storage.compact(59_999);

      assertThat(storage.compactedIndex()).isEqualTo(59_999);
      // SQLite reuses this file without shrinking it, so its size is the most that it has held.
      assertThat(Files.size(directory.resolve("raft.db-wal"))).isLessThan(8 << 20);
    }
  }

  @Test
  void interruptedCompactionLeavesValidLog() throws StorageException {
    bootstrap(directory).close();
    try (Database database = openDatabase()) {
      String failSecondStep =
          "CREATE TRIGGER fail BEFORE UPDATE ON log WHEN old.idx = 11000"
              + " BEGIN SELECT RAISE(ABORT, 'injected'); END";
      database.write(() -> database.execute(failSecondStep));
    }

    try (RaftStorage storage = resume()) {
      appendEntries(storage, 12_000);
      storage.compact(11_000);
    }

    try (RaftStorage storage = resume()) {
      assertThat(storage.log().before()).isEqualTo(new EntryId(10_000, 1));
      assertThat(storage.log().runs()).containsExactly(new TermRun(1, 10_001, 12_000));
    }
  }

  @Test
  void resumeRefusesCorruptEntry() throws StorageException {
    assertResumeFailsAfter("UPDATE log SET frame = zeroblob(length(frame)) WHERE idx = 2", "frame");
  }

  @Test
  void resumeRefusesMissingEntry() throws StorageException {
    assertResumeFailsAfter("DELETE FROM log WHERE idx = 1", "entry 1 is missing");
  }

  private void assertResumeFailsAfter(String damage, String error) throws StorageException {
    try (RaftStorage storage = bootstrap(directory)) {
      append(storage, entry(1), entry(2));
    }
    try (Database database = openDatabase()) {
      database.write(() -> database.execute(damage));
    }

    assertThatThrownBy(this::resume)
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("raft.db")
        .hasMessageContaining(error);
  }

  @Test
  void directoryNameIsNotParsedAsUrl() throws StorageException {
    Path odd = directory.resolve("a b#c%20");

    bootstrap(odd).close();

    assertThat(odd.resolve("raft.db")).isNotEmptyFile();
  }

  @Test
  void databaseWithoutTablesCountsAsInterruptedBootstrap() throws StorageException {
    openDatabase().close();

    assertThat(new SqliteStorageProvider(directory).exists()).isFalse();
    bootstrap(directory).close();
  }

  private RaftStorage resume() throws StorageException {
    return new SqliteStorageProvider(directory).resume(CLUSTER, GROUP, NODE, new Random(2));
  }

  private Database openDatabase() throws StorageException {
    return Database.open(directory.resolve("raft.db"));
  }

  private static String pragma(Database database, String name) throws StorageException {
    return database.query("PRAGMA " + name, row -> row.getString(1));
  }

  private static RaftStorage bootstrap(Path directory) throws StorageException {
    Membership members = Membership.parse("n1=127.0.0.1:1");
    RaftStorage storage =
        new SqliteStorageProvider(directory)
            .bootstrap(CLUSTER, GROUP, NODE, members, new Random(1));
    storage.saveFounding(Founding.complete(members.naming(NODE, storage.identity().incarnation())));
    storage.saveBallot(new Ballot(1, null), failure -> assertThat(failure).isNull());
    return storage;
  }

  private static void append(RaftStorage storage, EntryBatch... batches) {
    storage.append(List.of(batches), 0, failure -> assertThat(failure).isNull());
  }

  /// Appends in small transactions, which keep the write-ahead log small.
  private static void appendEntries(RaftStorage storage, int count) {
    for (long first = 1; first <= count; first += 2_000) {
      LongStream indexes = LongStream.range(first, first + 2_000);
      append(storage, EntryBatch.join(indexes.mapToObj(SqliteStorageTest::entry).toList()));
    }
  }

  private static EntryBatch entry(long index) {
    return EntryBatch.builder(new EntryId(index, 1), 1, 150, index)
        .add(EntryType.COMMAND, new byte[150])
        .build();
  }
}
