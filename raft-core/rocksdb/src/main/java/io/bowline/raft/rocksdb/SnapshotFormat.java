package io.bowline.raft.rocksdb;

import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.KeySpan;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Iterator;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The format of snapshots, which is also the canonical form: equal tables write equal bytes.
/// Bowline's records are omitted, and the node adds the checksums. Integers are big-endian.
///
/// ```
/// int magic, int version
/// for each entry, in ascending order of keys: int length, key, int length, value
/// int -1
/// ```
final class SnapshotFormat {
  static final int VERSION = 1;

  private static final int MAGIC = 0x42524B53; // "BRKS"
  private static final int END = -1;
  private static final int BUFFER_BYTES = 64 << 10;

  private SnapshotFormat() {}

  static void write(RocksView view, OutputStream stream, Consumer<Map.Entry<byte[], byte[]>> onRow)
      throws IOException {
    Iterator<Map.Entry<byte[], byte[]>> entries = view.entries(KeySpan.ALL).iterator();
    write(() -> entries.hasNext() ? entries.next() : null, stream, onRow);
  }

  static void write(
      Engine.EntrySource entries, OutputStream stream, Consumer<Map.Entry<byte[], byte[]>> onRow)
      throws IOException {
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(stream, BUFFER_BYTES));
    out.writeInt(MAGIC);
    out.writeInt(VERSION);
    for (var entry = entries.next(); entry != null; entry = entries.next()) {
      out.writeInt(entry.getKey().length);
      out.write(entry.getKey());
      out.writeInt(entry.getValue().length);
      out.write(entry.getValue());
      onRow.accept(entry);
    }
    out.writeInt(END);
    out.flush();
  }

  /// Checks the header at once, so that a foreign snapshot is refused before data is deleted.
  static Engine.EntrySource read(InputStream stream) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(stream, BUFFER_BYTES));
    if (in.readInt() != MAGIC) {
      throw new IOException(
          "the snapshot was not written by a RocksStateMachine. Run this group with the state"
              + " machine that wrote it, and copy its data into a new group with commands");
    }
    int version = in.readInt();
    if (version != VERSION) {
      throw new IOException(
          "the snapshot has format version " + version + ". Upgrade raft-rocksdb on this node");
    }
    return new Engine.EntrySource() {
      private KeySpan allowed = KeySpan.ALL;

      @Override
      public Map.@Nullable Entry<byte[], byte[]> next() throws IOException {
        int keyLength = in.readInt();
        if (keyLength == END) {
          return null;
        }
        byte[] key = readBytes(in, keyLength);
        if (!allowed.contains(key)) {
          throw new IOException("the snapshot is corrupt: a key is out of order");
        }
        allowed = allowed.past(key);
        return Map.entry(key, readBytes(in, in.readInt()));
      }
    };
  }

  private static byte[] readBytes(DataInputStream in, int length) throws IOException {
    if (length < 0) {
      throw new IOException("the snapshot is corrupt: a length is " + length);
    }
    byte[] bytes = in.readNBytes(length); // allocates only as the bytes arrive
    if (bytes.length < length) {
      throw new EOFException("the snapshot ends inside an entry");
    }
    return bytes;
  }
}
