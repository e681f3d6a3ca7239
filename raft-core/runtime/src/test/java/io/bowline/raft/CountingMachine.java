package io.bowline.raft;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;

/// A state machine that counts commands, with test hooks for apply, query and snapshot.
final class CountingMachine implements StateMachine<String, Long>, Snapshottable {
  volatile Consumer<String> onApply = _ -> {};
  volatile Consumer<String> onQuery = _ -> {};
  volatile Runnable onSnapshot = () -> {};
  private long count;

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      onApply.accept(batch.command());
      count++;
      batch.reply(count);
    }
  }

  @Override
  public Long query(String query) {
    onQuery.accept(query);
    return count;
  }

  @Override
  public StateSnapshot snapshot() {
    long then = count;
    return StateSnapshot.isolated(out -> {
      onSnapshot.run();
      new DataOutputStream(out).writeLong(then);
    });
  }

  @Override
  public void restore(InputStream state) throws IOException {
    count = new DataInputStream(state).readLong();
  }
}
