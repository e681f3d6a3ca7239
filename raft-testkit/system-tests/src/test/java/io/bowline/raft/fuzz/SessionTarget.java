package io.bowline.raft.fuzz;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.runtime.session.SessionRecords;
import io.bowline.raft.runtime.session.SessionTable;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/// Reads the input as a snapshot's client sessions, and as the records that a durable state machine
/// stores for them. In the second form, a length byte precedes each key and each value.
final class SessionTarget implements FuzzTarget {
  @Override
  public List<byte[]> seeds() throws IOException {
    SessionTable table = new SessionTable(GroupSettings.defaults());
    for (int id = 1; id <= 2; id++) {
      SessionKey key = new SessionKey(id, id);
      table.open(id, new SessionOpening(key, "client" + id), 0);
      SessionHeader command = new SessionHeader(id, key, 1, 1);
      table.lookup(command, 0);
      table.record(command, 10 + id, Payload.of(new byte[] {7}));
    }
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    table.capture().writeTo(snapshot);

    SessionRecords changes = new SessionRecords();
    table.persistTo(changes);
    ByteArrayOutputStream records = new ByteArrayOutputStream();
    for (StateRecord record : changes.drain()) {
      for (byte[] part : List.of(record.key(), record.value())) {
        records.write(part.length);
        records.write(part);
      }
    }
    return List.of(snapshot.toByteArray(), records.toByteArray());
  }

  @Override
  public void run(byte[] input) throws Exception {
    FuzzTarget.allowIoException(
        () -> SessionTable.restore(GroupSettings.defaults(), new ByteArrayInputStream(input)));

    List<StateRecord> records = new ArrayList<>();
    try {
      for (InputStream in = new ByteArrayInputStream(input); in.available() > 0; ) {
        records.add(StateRecord.put(part(in), part(in)));
      }
      SessionTable.load(GroupSettings.defaults(), records, new SessionRecords());
    } catch (IllegalArgumentException _) {
      // The records are refused.
    }
  }

  private static byte[] part(InputStream in) throws IOException {
    return in.readNBytes(Math.max(0, in.read()));
  }
}
