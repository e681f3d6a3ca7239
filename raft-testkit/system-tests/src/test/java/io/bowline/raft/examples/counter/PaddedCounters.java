package io.bowline.raft.examples.counter;

import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.SplittableRandom;

/** Enlarges counter snapshots with a pseudo-random prefix, which is verified on restore. */
record PaddedCounters(Counters counters, long paddingBytes) implements Snapshottable {
  private static final int PIECE = 64 << 10;

  @Override
  public StateSnapshot snapshot() {
    StateSnapshot state = counters.snapshot();
    return out -> {
      DataOutputStream data = new DataOutputStream(out);
      data.writeLong(paddingBytes);
      SplittableRandom padding = new SplittableRandom(paddingBytes);
      byte[] piece = new byte[PIECE];
      for (long left = paddingBytes; left > 0; left -= PIECE) {
        padding.nextBytes(piece);
        data.write(piece);
      }
      state.writeTo(out);
    };
  }

  @Override
  public void restore(InputStream state) throws IOException {
    DataInputStream data = new DataInputStream(state);
    long bytes = data.readLong();
    SplittableRandom padding = new SplittableRandom(bytes);
    byte[] expected = new byte[PIECE];
    for (long left = bytes; left > 0; left -= PIECE) {
      padding.nextBytes(expected);
      if (!Arrays.equals(expected, data.readNBytes(PIECE))) {
        throw new IOException("snapshot padding is corrupt " + left + " bytes before its end");
      }
    }
    counters.restore(state);
  }
}
