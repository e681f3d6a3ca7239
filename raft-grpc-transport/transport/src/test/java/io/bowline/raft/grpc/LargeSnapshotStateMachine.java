package io.bowline.raft.grpc;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.SplittableRandom;

/// Counts commands. Its snapshots have a configurable size and deterministic content, which restore
/// verifies.
final class LargeSnapshotStateMachine implements StateMachine<String, Long>, Snapshottable {
  private static final int CHUNK_BYTES = 64 << 10;

  volatile long count;
  private final int pieces;

  LargeSnapshotStateMachine(long bytes) {
    this.pieces = (int) (bytes / CHUNK_BYTES);
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      long next = count + 1;
      count = next;
      batch.reply(next);
    }
  }

  @Override
  public Long query(String query) {
    return count;
  }

  @Override
  public StateSnapshot snapshot() {
    long snapshotCount = count;
    return StateSnapshot.isolated(out -> {
      DataOutputStream data = new DataOutputStream(out);
      data.writeLong(snapshotCount);
      SplittableRandom content = new SplittableRandom(snapshotCount);
      byte[] piece = new byte[CHUNK_BYTES];
      for (int i = 0; i < pieces; i++) {
        content.nextBytes(piece);
        data.write(piece);
      }
    });
  }

  @Override
  public void restore(InputStream state) throws IOException {
    DataInputStream data = new DataInputStream(state);
    long snapshotCount = data.readLong();
    SplittableRandom content = new SplittableRandom(snapshotCount);
    byte[] expected = new byte[CHUNK_BYTES];
    for (int i = 0; i < pieces; i++) {
      content.nextBytes(expected);
      if (!Arrays.equals(expected, data.readNBytes(CHUNK_BYTES))) {
        throw new IOException(
            "chunk "
                + i
                + " of the snapshot at count "
                + snapshotCount
                + " has unexpected content");
      }
    }
    count = snapshotCount;
  }
}
