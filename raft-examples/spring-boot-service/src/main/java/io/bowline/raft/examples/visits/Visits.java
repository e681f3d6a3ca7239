package io.bowline.raft.examples.visits;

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

/// Counts each guest's visits. Its snapshots bound the log, and make backups possible.
final class Visits implements StateMachine<String, Long>, Snapshottable {
  private final Map<String, Long> counts = new TreeMap<>();

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      batch.reply(counts.merge(batch.command(), 1L, Long::sum));
    }
  }

  @Override
  public Long query(String guest) {
    return counts.getOrDefault(guest, 0L);
  }

  @Override
  public StateSnapshot snapshot() {
    return stream -> {
      DataOutputStream out = new DataOutputStream(stream);
      out.writeInt(counts.size());
      for (Map.Entry<String, Long> entry : counts.entrySet()) {
        byte[] guest = entry.getKey().getBytes(UTF_8);
        out.writeInt(guest.length);
        out.write(guest);
        out.writeLong(entry.getValue());
      }
    };
  }

  @Override
  public void restore(InputStream stream) throws IOException {
    DataInputStream in = new DataInputStream(stream);
    counts.clear();
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      counts.put(new String(in.readNBytes(in.readInt()), UTF_8), in.readLong());
    }
  }
}
