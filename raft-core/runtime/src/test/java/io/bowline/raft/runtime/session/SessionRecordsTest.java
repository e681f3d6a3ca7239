package io.bowline.raft.runtime.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/// Tests that a session table reloaded from its incremental records equals the original.
class SessionRecordsTest {
  private final Map<String, byte[]> stored = new TreeMap<>();

  private void store(List<StateRecord> changes) {
    for (StateRecord record : changes) {
      String key = HexFormat.of().formatHex(record.key());
      byte[] value = record.value();
      if (value == null) {
        stored.remove(key);
      } else {
        stored.put(key, value);
      }
    }
  }

  private List<StateRecord> all() {
    List<StateRecord> all = new ArrayList<>();
    stored.forEach((key, value) -> all.add(StateRecord.put(HexFormat.of().parseHex(key), value)));
    return all;
  }

  private static byte[] bytes(SessionTable table) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    table.capture().writeTo(out);
    return out.toByteArray();
  }

  @Property(tries = 200)
  void reloadedTableEqualsOriginal(@ForAll Random random) throws IOException {
    stored.clear();
    SessionRecords changes = new SessionRecords();
    GroupSettings settings =
        new GroupSettings(
            TimeUnit.MINUTES.toNanos(10),
            1 + random.nextInt(5),
            8,
            1 << 10,
            0,
            Membership.FEATURE_LEVEL,
            1);
    SessionTable table = SessionTable.load(settings, List.of(), changes);
    List<Long> sessions = new ArrayList<>();
    long time = 0;
    for (int index = 1; index < 150; index++) {
      time += random.nextInt(3) == 0 ? 70_000_000_000L : random.nextInt(2);
      if (sessions.isEmpty() || random.nextInt(6) == 0) {
        table.open(index, new SessionOpening(new SessionKey(index, 7), ""), time);
        sessions.add((long) index);
      } else {
        long session = sessions.get(random.nextInt(sessions.size()));
        long wanted = 1L + random.nextInt(1 + index / 8);
        SessionHeader header =
            new SessionHeader(
                session, new SessionKey(session, 7), wanted + random.nextInt(9), wanted);
        if (random.nextInt(12) == 0) {
          table.close(header, time);
        } else if (table.lookup(header, time) == SessionTable.Verdict.Plain.FRESH) {
          table.record(header, index, reply(random));
        }
      }
      if (random.nextInt(4) == 0) {
        store(changes.drain());
        SessionRecords next = new SessionRecords();
        SessionTable loaded = SessionTable.load(settings, all(), next);
        assertThat(loaded.hash()).isEqualTo(table.hash());
        assertThat(bytes(loaded)).isEqualTo(bytes(table));
        if (random.nextBoolean()) { // simulate a restart
          table = loaded;
          changes = next;
        }
      }
    }
  }

  @Example
  void malformedRecordsAreRefused() {
    StateRecord session = session(1);
    for (List<StateRecord> records :
        List.of(
            List.of(
                StateRecord.put(new byte[0], new byte[0]),
                StateRecord.put(new byte[] {SessionRecords.SESSION}, new byte[40])),
            List.of(session(0)),
            List.of(session(Long.MAX_VALUE)),
            List.of(session, reply(2 + (1 << 20))),
            List.of(session, reply(0)))) {
      assertThatIllegalArgumentException()
          .isThrownBy(
              () -> SessionTable.load(GroupSettings.defaults(), records, new SessionRecords()));
    }
  }

  private static StateRecord session(long lowestWanted) {
    return StateRecord.put(
        key(SessionRecords.SESSION, 0),
        ByteBuffer.allocate(40).putLong(32, Long.reverseBytes(lowestWanted)).array());
  }

  private static StateRecord reply(long sequence) {
    return StateRecord.put(key(SessionRecords.REPLY, sequence), new byte[12]);
  }

  private static byte[] key(byte kind, long sequence) {
    return ByteBuffer.allocate(17).put(kind).putLong(1).putLong(sequence).array();
  }

  private static Payload reply(Random random) {
    return random.nextInt(9) == 0
        ? SessionTable.UNENCODABLE
        : Payload.of(new byte[random.nextInt(60)]);
  }
}
