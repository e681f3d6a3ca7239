package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;

/// A state machine that lists the checksums of its commands, in order. The reply to a command or
/// query is its own bytes, so that a caller can check both directions. Thread-safe.
final class ChecksumLedger implements StateMachine<byte[], byte[]>, Snapshottable {
  /// Makes a snapshot take several messages.
  private static final byte[] PADDING = TestEntries.payload(0, 0, 3 << 20);

  private final List<Long> checksums = new ArrayList<>();

  /// Returns the command's first four bytes, which make it unique, and the CRC of all its bytes.
  static long checksum(byte[] command) {
    CRC32 crc = new CRC32();
    crc.update(command);
    return (long) ByteBuffer.wrap(command).getInt() << Integer.SIZE | crc.getValue();
  }

  synchronized List<Long> checksums() {
    return List.copyOf(checksums);
  }

  @Override
  public synchronized void apply(CommittedBatch<byte[], byte[]> batch) {
    while (batch.next()) {
      checksums.add(checksum(batch.command()));
      batch.reply(batch.command());
    }
  }

  @Override
  public byte[] query(byte[] query) {
    return query;
  }

  @Override
  public StateSnapshot snapshot() {
    List<Long> captured = checksums();
    return StateSnapshot.isolated(out -> {
      DataOutputStream data = new DataOutputStream(out);
      data.write(PADDING);
      data.writeInt(captured.size());
      for (long checksum : captured) {
        data.writeLong(checksum);
      }
    });
  }

  @Override
  public synchronized void restore(InputStream in) throws IOException {
    DataInputStream data = new DataInputStream(in);
    data.skipNBytes(PADDING.length);
    checksums.clear();
    for (int left = data.readInt(); left > 0; left--) {
      checksums.add(data.readLong());
    }
  }
}
