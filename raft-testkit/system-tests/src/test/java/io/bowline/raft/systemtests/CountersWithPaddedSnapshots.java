package io.bowline.raft.systemtests;

import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.examples.counter.Counters;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;

/// Enlarges counter snapshots with a pseudo-random prefix, which is verified on restore.
record CountersWithPaddedSnapshots(Counters counters, long paddingBytes) implements Snapshottable {
  private static final int CHUNK_BYTES = 64 << 10;
  private static final int BLOCK_WORDS = 128;

  /// Like [SplittableRandom#nextBytes], which takes too much of the nodes' shared CPU.
  private static void fill(byte[] chunk, SplittableRandom random) {
    LongBuffer words = ByteBuffer.wrap(chunk).order(ByteOrder.LITTLE_ENDIAN).asLongBuffer();
    long[] block = new long[BLOCK_WORDS];
    while (words.hasRemaining()) {
      for (int i = 0; i < block.length; i++) {
        block[i] = random.nextLong();
      }
      words.put(block);
    }
  }

  @Override
  public StateSnapshot snapshot() {
    StateSnapshot state = counters.snapshot();
    return StateSnapshot.isolated(out -> {
      DataOutputStream data = new DataOutputStream(out);
      data.writeLong(paddingBytes);
      SplittableRandom padding = new SplittableRandom(paddingBytes);
      byte[] chunk = new byte[CHUNK_BYTES];
      for (long left = paddingBytes; left > 0; left -= CHUNK_BYTES) {
        fill(chunk, padding);
        data.write(chunk);
      }
      state.writeTo(out);
    });
  }

  @Override
  public void restore(InputStream state) throws IOException {
    DataInputStream data = new DataInputStream(state);
    long bytes = data.readLong();
    SplittableRandom padding = new SplittableRandom(bytes);
    byte[] expected = new byte[CHUNK_BYTES];
    for (long left = bytes; left > 0; left -= CHUNK_BYTES) {
      fill(expected, padding);
      if (!Arrays.equals(expected, data.readNBytes(CHUNK_BYTES))) {
        throw new IOException("snapshot padding is corrupt " + left + " bytes before its end");
      }
    }
    counters.restore(state);
  }
}
