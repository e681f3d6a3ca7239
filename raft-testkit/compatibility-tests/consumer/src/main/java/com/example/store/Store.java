package com.example.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;

/// A key-value store. The command `key=value` returns the previous value. A query is a key.
final class Store implements StateMachine<String, String>, Snapshottable {
  private final Map<String, String> values = new TreeMap<>();

  @Override
  public void apply(CommittedBatch<String, String> batch) {
    while (batch.next()) {
      String[] put = batch.command().split("=", 2);
      String before = values.put(put[0], put.length > 1 ? put[1] : "");
      batch.reply(before == null ? "" : before);
    }
  }

  @Override
  public String query(String key) {
    return values.getOrDefault(key, "");
  }

  @Override
  public StateSnapshot snapshot() {
    return stream -> {
      DataOutputStream out = new DataOutputStream(stream);
      out.writeInt(values.size());
      for (Map.Entry<String, String> entry : values.entrySet()) {
        write(out, entry.getKey());
        write(out, entry.getValue());
      }
    };
  }

  @Override
  public void restore(InputStream stream) throws IOException {
    DataInputStream in = new DataInputStream(stream);
    values.clear();
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      values.put(read(in), read(in));
    }
  }

  /// Unlike `writeUTF`, this has no limit of 64 KiB.
  private static void write(DataOutputStream out, String text) throws IOException {
    byte[] bytes = text.getBytes(UTF_8);
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static String read(DataInputStream in) throws IOException {
    return new String(in.readNBytes(in.readInt()), UTF_8);
  }

  /// Lets the simulator compare replicas, and check snapshots.
  long stateHash() {
    return values.hashCode();
  }
}
