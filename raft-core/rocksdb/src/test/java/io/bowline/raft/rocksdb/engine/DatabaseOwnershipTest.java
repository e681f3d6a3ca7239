package io.bowline.raft.rocksdb.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

/** RocksDB lists no column family, and reports no error, if it lacks a file descriptor. */
class DatabaseOwnershipTest {
  @TempDir private Path directory;

  @BeforeEach
  void createDatabase() throws IOException {
    new RocksEngine(directory, 4 << 20).close();
  }

  @Test
  void listsAgainAfterAHiddenErrorHasPassed() throws IOException {
    AtomicInteger calls = new AtomicInteger();

    DatabaseOwnership.requireBowlineDatabase(
        directory,
        (options, path) ->
            calls.incrementAndGet() == 1 ? List.of() : RocksDB.listColumnFamilies(options, path));

    assertThat(calls).hasValue(2);
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void closesAnExistingDirectoryToOtherUsers() throws IOException {
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxr-x"));

    new RocksEngine(directory, 4 << 20).close();

    assertThat(Files.getPosixFilePermissions(directory))
        .isEqualTo(PosixFilePermissions.fromString("rwxrwx---"));
  }

  @Test
  void repeatedHiddenErrorsAreNotCorruption() {
    assertThatThrownBy(
            () -> DatabaseOwnership.requireBowlineDatabase(directory, (options, path) -> List.of()))
        .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.retryable()).isTrue());
  }
}
