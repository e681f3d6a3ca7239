package io.bowline.raft;

import io.bowline.raft.model.StateRecord;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;

/// Keeps a command count and an order-sensitive checksum in an embedded database.
final class DatabaseBackedStateMachine
    implements StateMachine<String, Long>, DurableState, AutoCloseable {
  private static final HexFormat HEX = HexFormat.of();

  private final MVStore database;
  private final MVMap<String, Long> numbers;
  private final MVMap<String, byte[]> records;
  private final Runnable crashPoint;
  volatile int applied;
  volatile int restored;

  /// `crashPoint` runs at each point where a test may simulate a crash.
  DatabaseBackedStateMachine(Path file, Runnable crashPoint) {
    this.database = new MVStore.Builder().fileName(file.toString()).autoCommitDisabled().open();
    this.numbers = database.openMap("numbers");
    this.records = database.openMap("records");
    this.crashPoint = crashPoint;
  }

  long count() {
    return numbers.getOrDefault("count", 0L);
  }

  long sum() {
    return numbers.getOrDefault("sum", 0L);
  }

  static long sum(List<String> commands) {
    long sum = 0;
    for (String command : commands) {
      sum = sum * 31 + command.hashCode();
    }
    return sum;
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      numbers.put("sum", sum() * 31 + batch.command().hashCode());
      numbers.put("count", count() + 1);
      int next = applied + 1;
      applied = next;
      batch.reply(count());
    }
    put(batch.records());
    crashPoint.run();
    database.commit();
    crashPoint.run();
  }

  @Override
  public Long query(String query) {
    return query.equals("sum") ? sum() : count();
  }

  @Override
  public List<StateRecord> stored() {
    List<StateRecord> all = new ArrayList<>();
    records.forEach((key, value) -> all.add(StateRecord.put(HEX.parseHex(key), value)));
    return all;
  }

  @Override
  public void store(List<StateRecord> changes) {
    put(changes);
    crashPoint.run();
    database.commit();
    database.sync();
    crashPoint.run();
  }

  private void put(List<StateRecord> changes) {
    for (StateRecord record : changes) {
      byte[] value = record.value();
      if (value == null) {
        records.remove(HEX.formatHex(record.key()));
      } else {
        records.put(HEX.formatHex(record.key()), value);
      }
    }
  }

  @Override
  public StateSnapshot snapshot() {
    long count = count();
    long sum = sum();
    return out -> {
      DataOutputStream data = new DataOutputStream(out);
      data.writeLong(count);
      data.writeLong(sum);
    };
  }

  /// Restores the snapshot in two database transactions, so that tests can crash between them. A
  /// real state machine with a large state would also need several.
  @Override
  public void restore(InputStream state) throws IOException {
    DataInputStream data = new DataInputStream(state);
    numbers.put("count", data.readLong());
    database.commit();
    crashPoint.run();
    numbers.put("sum", data.readLong());
    database.commit();
    crashPoint.run();
    int next = restored + 1;
    restored = next;
  }

  @Override
  public void close() {
    database.closeImmediately();
  }
}
