package io.bowline.raft.harness.groups;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;

/// Hides a state machine's snapshots, so that every replica gets its state from the log.
record WithoutSnapshots(HashingStateMachine machine) implements StateMachine<String, Long> {
  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    machine.apply(batch);
  }

  @Override
  public Long query(String query) {
    return machine.query(query);
  }
}
