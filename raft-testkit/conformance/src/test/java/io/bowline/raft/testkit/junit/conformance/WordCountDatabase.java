package io.bowline.raft.testkit.junit.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.SyncableState;
import io.bowline.raft.model.StateRecord;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;

/// Counts words in H2's MVStore. This is the database example of docs/guide/low-level.md.
final class WordCountDatabase implements StateMachine<String, Long>, SyncableState, AutoCloseable {
  private static final HexFormat HEX = HexFormat.of();
  private static final int RESTORE_TRANSACTION_BYTES = 4 << 20;

  private final MVStore database;
  private final MVMap<String, Long> counts;
  private final MVMap<String, byte[]> records;

  WordCountDatabase(Path file) {
    // An automatic commit, by time or by size, would store part of a batch without its records.
    database =
        new MVStore.Builder()
            .fileName(file.toString())
            .autoCommitDisabled()
            .autoCommitBufferSize(0)
            .open();
    counts = database.openMap("counts");
    records = database.openMap("records");
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      String word = batch.command();
      long count = query(word) + 1; // sees the earlier writes of this batch
      counts.put(word, count);
      batch.reply(count);
    }
    write(batch.records());
    database.commit(); // one transaction for both maps, without an fsync
  }

  @Override
  public Long query(String word) {
    return counts.getOrDefault(word, 0L);
  }

  @Override
  public List<StateRecord> stored() {
    List<StateRecord> all = new ArrayList<>();
    records.forEach((key, value) -> all.add(StateRecord.put(HEX.parseHex(key), value)));
    return all;
  }

  @Override
  public void store(List<StateRecord> changes) {
    write(changes);
    database.commit();
    database.sync();
  }

  @Override
  public Callable<Void> beginSync() {
    return () -> {
      database.sync();
      return null;
    };
  }

  @Override
  public long estimatedSnapshotBytes() {
    return database.getFileStore().size(); // the file is not compressed
  }

  /// Returns a hash of all counts, for tests.
  long fingerprint() {
    return new TreeMap<>(counts).toString().hashCode();
  }

  private void write(List<StateRecord> changes) {
    for (StateRecord change : changes) {
      byte[] value = change.value();
      if (value == null) {
        records.remove(HEX.formatHex(change.key()));
      } else {
        records.put(HEX.formatHex(change.key()), value);
      }
    }
  }

  @Override
  public StateSnapshot snapshot() {
    // A cursor reads the version at its creation, whose pages must be kept until it is finished.
    MVStore.TxCounter version = database.registerVersionUsage();
    Cursor<String, Long> view = counts.cursor(null);
    return new StateSnapshot() {
      @Override
      public void writeTo(OutputStream stream) throws IOException {
        DataOutputStream out = new DataOutputStream(stream);
        while (view.hasNext()) {
          byte[] word = view.next().getBytes(UTF_8);
          out.writeInt(word.length);
          out.write(word);
          out.writeLong(view.getValue());
        }
        out.writeInt(-1);
      }

      @Override
      public void close() {
        database.deregisterVersionUsage(version);
      }
    };
  }

  @Override
  public void restore(InputStream stream) throws IOException {
    DataInputStream in = new DataInputStream(stream);
    counts.clear(); // removes an older state, or the remains of an interrupted restore
    for (int length = in.readInt(); length >= 0; length = in.readInt()) {
      counts.put(new String(in.readNBytes(length), UTF_8), in.readLong());
      if (database.getUnsavedMemory() > RESTORE_TRANSACTION_BYTES) {
        database.commit();
      }
    }
    database.commit();
  }

  /// Call this after closing the node. It discards the writes of a batch that failed.
  @Override
  public void close() {
    database.rollback();
    database.close();
  }
}
