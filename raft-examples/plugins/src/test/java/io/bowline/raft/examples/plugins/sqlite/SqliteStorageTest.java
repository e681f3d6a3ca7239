package io.bowline.raft.examples.plugins.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.EntryType;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.RaftStorage;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the storage kit cannot see: SQLite's settings, its errors and corrupt rows. */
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

    assertThatThrownBy(
            () -> new SqliteStorageProvider(directory).resume(CLUSTER, GROUP, NODE, new Random(2)))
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

  private static EntryBatch entry(long index) {
    return EntryBatch.builder(new EntryId(index, 1), 1, 1, index)
        .add(EntryType.COMMAND, new byte[1])
        .build();
  }
}
