package io.bowline.raft.benchmarks.database;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksApplication;
import io.bowline.raft.rocksdb.RocksQuery;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/// The benchmark's service. Its values are incompressible and are derived from their keys, so a
/// short command loads much data, and a replica can verify itself.
///
/// A command from [#load] fills the table of rows. Any other command appends one value to a
/// journal, and replies with the journal's length, as the load generators expect.
final class Rows implements RocksApplication<byte[], Long> {
  static final int ROW_BYTES = 1_000;
  static final int ROWS_PER_MEGABYTE = 1_000;
  static final QueryType<String, Long> SCAN = QueryType.of("scan", Codec.utf8(), Codec.int64());

  private static final int JOURNAL_BYTES = 256;
  private static final Table<Long, byte[]> ROWS = Table.of("rows", KeyCodec.int64(), Codec.bytes());
  private static final Table<Long, byte[]> JOURNAL =
      Table.of("writes", KeyCodec.int64(), Codec.bytes());
  private static final Table<String, Long> LENGTHS =
      Table.of("writes.length", KeyCodec.utf8(), Codec.int64());

  /// Returns the command that writes the megabyte of rows with this zero-based number.
  static byte[] load(long megabyte) {
    return Codec.int64().encode(megabyte);
  }

  @Override
  public Long apply(byte[] command, RocksTransaction tx) {
    if (command.length == Long.BYTES) {
      long first = ByteBuffer.wrap(command).getLong() * ROWS_PER_MEGABYTE;
      for (long key = first; key < first + ROWS_PER_MEGABYTE; key++) {
        tx.put(ROWS, key, valueOf(key, ROW_BYTES));
      }
      return 0L;
    }
    long length = query(command, tx);
    tx.put(JOURNAL, length, valueOf(length, JOURNAL_BYTES));
    tx.put(LENGTHS, "journal", length + 1);
    return length + 1;
  }

  @Override
  public Long query(byte[] query, RocksView view) {
    return view.get(LENGTHS, "journal").orElse(0L);
  }

  @Override
  public List<RocksQuery<?, ?>> queries() {
    return List.of(RocksQuery.scan(SCAN, (view, _) -> view.scan(ROWS).count()));
  }

  /// Reports how many consecutive keys of each table, from 0, have the right value.
  static String verify(RocksView view) {
    return "rows="
        + countIntact(view, ROWS, ROW_BYTES)
        + " writes="
        + countIntact(view, JOURNAL, JOURNAL_BYTES);
  }

  private static long countIntact(RocksView view, Table<Long, byte[]> table, int valueBytes) {
    long count = 0;
    for (var entries = view.scan(table).iterator(); entries.hasNext(); count++) {
      Map.Entry<Long, byte[]> entry = entries.next();
      if (entry.getKey() != count || !Arrays.equals(entry.getValue(), valueOf(count, valueBytes))) {
        break;
      }
    }
    return count;
  }

  private static byte[] valueOf(long key, int length) {
    SplittableRandom random = new SplittableRandom(key);
    ByteBuffer value = ByteBuffer.allocate(length);
    while (value.hasRemaining()) {
      value.putLong(random.nextLong());
    }
    return value.array();
  }
}
