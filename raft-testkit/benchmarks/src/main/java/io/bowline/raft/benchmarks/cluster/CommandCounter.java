package io.bowline.raft.benchmarks.cluster;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/// A minimal state machine that counts commands and ignores their content.
public final class CommandCounter implements StateMachine<byte[], Long>, Snapshottable {
  private static final byte[] EMPTY = new byte[0];

  private long count;

  @Override
  public void apply(CommittedBatch<byte[], Long> batch) {
    while (batch.next()) {
      batch.reply(++count);
    }
  }

  @Override
  public Long query(byte[] query) {
    return count;
  }

  @Override
  public StateSnapshot snapshot() {
    long then = count;
    return StateSnapshot.isolated(out -> new DataOutputStream(out).writeLong(then));
  }

  @Override
  public void restore(InputStream state) throws IOException {
    count = new DataInputStream(state).readLong();
  }

  /// A codec that avoids copies, because benchmark payloads are never modified or read.
  public static final Codec<byte[]> OPAQUE =
      new Codec<>() {
        @Override
        public byte[] encode(byte[] value) {
          return value;
        }

        @Override
        public byte[] decode(ByteBuffer bytes) {
          return EMPTY;
        }
      };
}
