package io.bowline.raft.rocksdb.engine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

class RocksErrorsTest {
  /** The texts are those of RocksDB's env/io_posix.cc, with glibc and musl. */
  @ParameterizedTest
  @CsvSource({
    "While pread offset 4096 len 512: /db/000012.sst: Input/output error, true",
    "While pread offset 4096 len 512: /db/000012.sst: I/O error, true",
    "While pread offset 4096 len 512: /db/000012.sst: No data available, true",
    "While reading file sequentially: /db/MANIFEST-000005: Input/output error, true",
    "While pread offset 4096 len 512: /db/000012.sst: Cannot allocate memory, false",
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
}
