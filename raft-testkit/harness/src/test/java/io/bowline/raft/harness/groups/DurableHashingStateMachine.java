package io.bowline.raft.harness.groups;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// A durable state machine. A test keeps the instance across restarts, as if it were a database.
final class DurableHashingStateMachine implements StateMachine<String, Long>, DurableState {
  private final HashingStateMachine state;
  private final Map<byte[], StateRecord> records = new TreeMap<>(Arrays::compare);
  int writes;
  int restores;

  DurableHashingStateMachine(ReferenceGroup group, int slot) {
    state = new HashingStateMachine(group, slot);
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    state.apply(batch);
    store(batch.records());
  }

  @Override
  public Long query(String any) {
    return state.count();
  }

  @Override
  public StateSnapshot snapshot() {
    return state.snapshot();
  }

  @Override
  public void restore(InputStream in) throws IOException {
    restores++;
    state.restore(in);
  }

  @Override
  public List<StateRecord> stored() {
    return List.copyOf(records.values());
  }

  @Override
  public void store(List<StateRecord> changes) {
    writes++;
    changes.forEach(change -> records.put(change.key(), change));
    records.values().removeIf(record -> record.value() == null);
  }
}
