package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.SyncableState;
import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.Callable;

/// Counts words in memory and can hold writes, with at most one deliberate fault.
final class HoldingDatabase implements StateMachine<String, Long>, SyncableState {
  enum Fault {
    NONE,
    HOLDS_NOTHING,
    HOLDS_A_STORED_BATCH,
    ENDS_BATCH_AT_LAST_COMMAND,
    REPORTS_NO_BYTES,
    SNAPSHOT_OMITS_HELD_WRITES,
    DISCARD_KEEPS_WRITES,
    DISCARD_KEEPS_HOLDING,
    SYNC_IGNORES_HELD_BATCHES
  }

  private record Batch(long lastIndex, Properties counts, List<StateRecord> records) {}

  private final Fault fault;
  private final Deque<Batch> held = new ArrayDeque<>();
  private final Map<byte[], StateRecord> records = new TreeMap<>(Arrays::compare);
  private Properties written = new Properties();
  private Properties latest = written;
  private long writtenIndex;
  private long storedIndex = Long.MAX_VALUE;

  HoldingDatabase(Fault fault) {
    this.fault = fault;
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    latest = (Properties) latest.clone();
    long lastCommand = 0;
    while (batch.next()) {
      lastCommand = batch.index();
      long count = query(batch.command()) + 1;
      latest.setProperty(batch.command(), Long.toString(count));
      batch.reply(count);
    }
    long end = fault == Fault.ENDS_BATCH_AT_LAST_COMMAND ? lastCommand : batch.index();
    held.add(new Batch(end, latest, List.copyOf(batch.records())));
    holdWritesAfter(storedIndex);
  }

  @Override
  public OptionalLong holdWritesAfter(long index) {
    storedIndex = fault == Fault.HOLDS_NOTHING ? Long.MAX_VALUE : index;
    long limit = fault == Fault.HOLDS_A_STORED_BATCH ? storedIndex - 1 : storedIndex;
    while (!held.isEmpty() && held.getFirst().lastIndex() <= limit) {
      Batch batch = held.removeFirst();
      written = batch.counts();
      writtenIndex = batch.lastIndex();
      store(batch.records());
    }
    return OptionalLong.of(fault == Fault.REPORTS_NO_BYTES ? 0 : held.size());
  }

  @Override
  public void discardHeldWrites() {
    held.clear();
    latest = fault == Fault.DISCARD_KEEPS_WRITES ? latest : written;
    storedIndex = fault == Fault.DISCARD_KEEPS_HOLDING ? storedIndex : Long.MAX_VALUE;
  }

  @Override
  public Callable<Void> beginSync() {
    long needed = held.isEmpty() ? 0 : held.getLast().lastIndex();
    return () -> {
      if (writtenIndex < needed && fault != Fault.SYNC_IGNORES_HELD_BATCHES) {
        throw new IOException("entry " + needed + " is not written");
      }
      return null;
    };
  }

  @Override
  public Long query(String word) {
    return Long.valueOf(latest.getProperty(word, "0"));
  }

  @Override
  public List<StateRecord> stored() {
    return new ArrayList<>(records.values());
  }

  @Override
  public void store(List<StateRecord> changes) {
    changes.forEach(
        change -> records.compute(change.key(), (_, _) -> change.value() == null ? null : change));
  }

  @Override
  public long estimatedSnapshotBytes() {
    return 16L * latest.size();
  }

  @Override
  public StateSnapshot snapshot() {
    Properties view = fault == Fault.SNAPSHOT_OMITS_HELD_WRITES ? written : latest;
    return out -> view.store(out, null);
  }

  @Override
  public void restore(InputStream state) throws IOException {
    written = new Properties();
    written.load(state);
    latest = written;
  }

  long fingerprint() {
    return new TreeMap<>(latest).toString().hashCode();
  }
}
