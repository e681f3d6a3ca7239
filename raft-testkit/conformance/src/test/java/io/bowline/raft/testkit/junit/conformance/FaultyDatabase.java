package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.SyncableState;
import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.Callable;

/// Counts words in maps that each commit rewrites to one file, with one deliberate fault.
final class FaultyDatabase implements StateMachine<String, Long>, SyncableState, AutoCloseable {
  enum Fault {
    COMMITS_BEFORE_RECORDS,
    SYNC_DOES_NOTHING,
    RESTORE_KEEPS_OLD_KEYS,
    SNAPSHOT_SEES_LATER_COMMANDS,
    SYNC_WRITES_HELD_BATCHES
  }

  private final Fault fault;
  private final Path file;
  private final Properties counts = new Properties();
  private final Properties records = new Properties();

  FaultyDatabase(Fault fault, Path directory) throws IOException {
    this.fault = fault;
    this.file = directory.resolve("data");
    if (Files.exists(file)) {
      List<String> parts = List.of(Files.readString(file).split("\0", -1));
      counts.load(new StringReader(parts.get(0)));
      records.load(new StringReader(parts.get(1)));
    }
  }

  private void commit() throws IOException {
    StringWriter text = new StringWriter();
    counts.store(text, null);
    records.store(text.append('\0'), null);
    Path next = Files.writeString(file.resolveSibling("next"), text.toString());
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) throws IOException {
    while (batch.next()) {
      long count = query(batch.command()) + 1;
      counts.setProperty(batch.command(), Long.toString(count));
      batch.reply(count);
    }
    if (fault == Fault.COMMITS_BEFORE_RECORDS) {
      commit();
    }
    write(batch.records());
    if (fault == Fault.COMMITS_BEFORE_RECORDS) {
      commit();
    }
  }

  private void write(List<StateRecord> changes) {
    for (StateRecord change : changes) {
      String key = HexFormat.of().formatHex(change.key());
      if (change.value() == null) {
        records.remove(key);
      } else {
        records.setProperty(key, HexFormat.of().formatHex(change.value()));
      }
    }
  }

  @Override
  public Long query(String word) {
    return Long.valueOf(counts.getProperty(word, "0"));
  }

  @Override
  public List<StateRecord> stored() {
    HexFormat hex = HexFormat.of();
    return records.stringPropertyNames().stream()
        .map(key -> StateRecord.put(hex.parseHex(key), hex.parseHex(records.getProperty(key))))
        .toList();
  }

  @Override
  public void store(List<StateRecord> changes) throws IOException {
    write(changes);
    commit();
  }

  @Override
  public Callable<Void> beginSync() throws IOException {
    if (fault != Fault.SYNC_DOES_NOTHING) {
      commit();
    }
    return () -> {
      if (fault == Fault.SYNC_WRITES_HELD_BATCHES) {
        commit();
      }
      return null;
    };
  }

  @Override
  public OptionalLong holdWritesAfter(long storedIndex) {
    return fault == Fault.SYNC_WRITES_HELD_BATCHES ? OptionalLong.of(0) : OptionalLong.empty();
  }

  @Override
  public long estimatedSnapshotBytes() {
    return 16L * counts.size();
  }

  @Override
  public StateSnapshot snapshot() {
    Properties view =
        fault == Fault.SNAPSHOT_SEES_LATER_COMMANDS ? counts : (Properties) counts.clone();
    return out -> view.store(out, null);
  }

  @Override
  public void restore(InputStream state) throws IOException {
    if (fault != Fault.RESTORE_KEEPS_OLD_KEYS) {
      counts.clear();
    }
    counts.load(state);
  }

  long fingerprint() {
    return new TreeMap<>(counts).toString().hashCode();
  }

  @Override
  public void close() {}
}
