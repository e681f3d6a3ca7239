package io.bowline.raft;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicLong;

/// Keeps a command count and an order-sensitive checksum in memory.
final class InMemoryChecksumStateMachine implements StateMachine<String, Long>, Snapshottable {
  final AtomicLong applied = new AtomicLong();
  final AtomicLong restored = new AtomicLong();
  volatile long count;
  volatile long sum;

  /// Extra bytes appended to each snapshot, so that it is sent in several chunks.
  volatile int padding;

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      sum = sum * 31 + batch.command().hashCode();
      long next = count + 1;
      count = next;
      applied.incrementAndGet();
      batch.reply(count);
    }
  }

  @Override
  public Long query(String query) {
    return query.equals("sum") ? sum : count;
  }

  @Override
  public StateSnapshot snapshot() {
    long countThen = count;
    long sumThen = sum;
    byte[] more = new byte[padding];
    return StateSnapshot.isolated(out -> {
      DataOutputStream data = new DataOutputStream(out);
      data.writeLong(countThen);
      data.writeLong(sumThen);
      data.write(more);
    });
  }

  @Override
  public void restore(InputStream state) throws IOException {
    DataInputStream data = new DataInputStream(state);
    count = data.readLong();
    sum = data.readLong();
    padding = data.readAllBytes().length;
    restored.incrementAndGet();
  }
}
