package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import org.junit.jupiter.api.Test;

class UnreadableValueTest {
  /** Encodes any text, but decodes only numbers. */
  private static final Codec<String> DIGITS =
      Codec.of(Codec.utf8()::encode, bytes -> Long.valueOf(Codec.utf8().decode(bytes)).toString());

  private static final Table<Long, String> CODES = Table.of("codes", KeyCodec.int64(), DIGITS);
  private static final CommandType<String, String> STORE =
      CommandType.of("store", Codec.utf8(), Codec.utf8());

  @Test
  void simulatorFailsAtTheWriteEvenIfTheHandlerCatchesTheError() {
    RocksService service = RocksService.create().command(STORE, UnreadableValueTest::store);
    var codes = SimulatedCluster.of(1).serve(ServiceUnderTest.of(service::inMemory));
    assertThat(codes.write(STORE, "12")).isEqualTo("stored");

    assertThatThrownBy(() -> codes.write(STORE, "twelve"))
        .hasStackTraceContaining("table 'codes' cannot decode a value that it has just encoded");
  }

  private static String store(String code, RocksTransaction tx) {
    try {
      tx.put(CODES, tx.index(), code);
      return "stored";
    } catch (RuntimeException e) {
      return "failed";
    }
  }
}
