package io.bowline.raft.harness.groups;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/// A state machine that counts and hashes its commands and checks each state against its
/// [ReferenceGroup].
final class HashingStateMachine implements StateMachine<String, Long>, Snapshottable {
  private final ReferenceGroup group;
  private final int slot;
  private long count;
  private long hash;

  HashingStateMachine(ReferenceGroup group, int slot) {
    this.group = group;
    this.slot = slot;
  }

  long count() {
    return count;
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      hash = Prng.mix(hash + batch.command().hashCode());
      group.applied(slot, ++count, hash);
      batch.reply(count);
    }
  }

  @Override
  public Long query(String any) {
    return count;
  }

  @Override
  public StateSnapshot snapshot() {
    byte[] state = ByteBuffer.allocate(2 * Long.BYTES).putLong(count).putLong(hash).array();
    return StateSnapshot.isolated(out -> out.write(state));
  }

  @Override
  public void restore(InputStream state) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(state.readAllBytes());
    count = in.getLong();
    hash = in.getLong();
    group.applied(slot, count, hash);
  }
}
