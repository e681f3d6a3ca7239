package io.bowline.raft.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.recipes.MetadataService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.HexFormat;
import java.util.List;

/// Restores the input as a snapshot of `raft-rocksdb`, which must then write it back alike.
final class DatabaseSnapshotTarget implements FuzzTarget {
  private static final String TWO_ENTRIES =
      "42524b5300000001" + "000000037000610000000178" + "000000037000620000000179" + "ffffffff";

  @Override
  public List<byte[]> seeds() {
    return List.of(HexFormat.of().parseHex(TWO_ENTRIES));
  }

  @Override
  public void run(byte[] input) throws Exception {
    try (RocksStateMachine<?, ?> state = RocksStateMachine.inMemory(new MetadataService(1))) {
      FuzzTarget.allowIoException(() -> {
        state.restore(new ByteArrayInputStream(input));
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        try (var snapshot = state.snapshot()) {
          snapshot.writeTo(written);
        }
        assertThat(input).startsWith(written.toByteArray());
      });
    }
  }
}
