package io.bowline.raft.rocksdb.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class RocksErrorsTest {
  /// The texts are those of RocksDB's env/io_posix.cc, with glibc and musl.
  @ParameterizedTest
  @CsvSource({
    "While pread offset 4096 len 512: /db/000012.sst: Input/output error, true",
    "While pread offset 4096 len 512: /db/000012.sst: I/O error, true",
    "While pread offset 4096 len 512: /db/000012.sst: No data available, true",
    "While reading file sequentially: /db/MANIFEST-000005: Input/output error, true",
    "While pread offset 4096 len 512: /db/000012.sst: Cannot allocate memory, false",
    "While pread offset 4096 len 512: /db/000012.sst: Eingabe-/Ausgabefehler, true",
    "While fdatasync: /db/000012.sst: Eingabe-/Ausgabefehler, false",
    "While appending to file: /db/000012.sst: Input/output error, false",
    "While fdatasync: /db/000012.sst: Input/output error, false",
    "While open a file for random read: /db/000012.sst: Too many open files, false"
  })
  void onlyAReadThatTheDeviceFailedIsUnreadable(String text, boolean isUnreadable) {
    var error =
        new RocksDBException(text, new Status(Status.Code.IOError, Status.SubCode.None, text));

    assertThat(RocksErrors.translate("in a read", error).isUnreadable()).isEqualTo(isUnreadable);
    assertThat(RocksErrors.permanent("in a merge", error).isUnreadable()).isEqualTo(isUnreadable);
  }

  @ParameterizedTest
  @CsvSource({
    "While open a file for appending, new.sst, Zu viele offene Dateien, true",
    "While open a file for random read, old.sst, Trop de fichiers ouverts, true",
    "While opening a file for sequentially reading, old.sst, Zu viele offene Dateien, true",
    "While open directory, ., Zu viele offene Dateien, true",
    "While open a file for random read, lost.sst, Datei oder Verzeichnis nicht gefunden, false",
    "While open a file for appending, lost/new.sst, Datei oder Verzeichnis nicht gefunden, false",
    "While open a file for random read, old.sst, Input/output error, false",
    "While fdatasync, old.sst, Eingabe-/Ausgabefehler, false"
  })
  void unexplainedFailureToOpenIsALackOfDescriptorsInAnyLanguage(
      String operation, String file, String reason, boolean expected, @TempDir Path directory)
      throws IOException {
    Files.createFile(directory.resolve("old.sst"));
    String text = operation + ": " + directory.resolve(file) + ": " + reason;
    var error =
        new RocksDBException(text, new Status(Status.Code.IOError, Status.SubCode.None, text));

    assertThat(RocksErrors.lacksDescriptors(error)).isEqualTo(expected);
    assertThat(RocksErrors.translate("in a flush", error).retryable()).isEqualTo(expected);
  }

  @Test
  void fullDiskIsRetryableInAnyLanguage(@TempDir Path directory) {
    String text = "While open a file for appending: " + directory + "/1.sst: Kein Speicherplatz";
    var error =
        new RocksDBException(text, new Status(Status.Code.IOError, Status.SubCode.NoSpace, text));

    assertThat(RocksErrors.translate("in a restore", error).retryable()).isTrue();
    assertThat(RocksErrors.lacksDescriptors(error)).isFalse();
  }
}
