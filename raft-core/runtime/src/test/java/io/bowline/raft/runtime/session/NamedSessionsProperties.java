package io.bowline.raft.runtime.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionOpening;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/// Checks which sessions of authenticated clients the session table evicts, by comparing it with a
/// simple list-based model, also across snapshots and reloads.
class NamedSessionsProperties {
  private static final int MAX_SESSIONS = 6;
  private static final GroupSettings SETTINGS =
      new GroupSettings(
          TimeUnit.HOURS.toNanos(1), MAX_SESSIONS, 4, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1);
  private static final List<String> NAMES = List.of("", "client/a", "client/b", "client/c");

  private record Open(long id, String name) {}

  /// The sessions that are expected to be open, least recently used first.
  private final List<Open> model = new ArrayList<>();

  private final Map<ByteBuffer, StateRecord> stored = new LinkedHashMap<>();
  private final SessionRecords records = new SessionRecords();
  private SessionTable table = new SessionTable(SETTINGS);

  @Property(tries = 300)
  void evictsLeastRecentlyUsedSessionOfClientWithMostSessions(
      @ForAll @Size(max = 80) List<@IntRange(max = 9) Integer> steps) throws IOException {
    model.clear();
    stored.clear();
    table = new SessionTable(SETTINGS);
    table.persistTo(records);
    long index = 0;
    for (int step : steps) {
      if (step < NAMES.size()) {
        open(++index, NAMES.get(step));
      } else if (step < 8 && step - 4 < model.size()) {
        Open used = model.remove(step - 4);
        model.add(used);
        assertThat(table.lookup(header(used), 0)).isEqualTo(SessionTable.Verdict.Plain.FRESH);
      } else {
        reopen(step == 8);
      }
    }
    reopen(true);
    assertThat(table.size()).isEqualTo(model.size());
    assertThat(model).allMatch(open -> table.close(header(open), 0));
  }

  private static SessionHeader header(Open open) {
    return new SessionHeader(open.id(), SessionTableTest.key(open.id()), 1, 1);
  }

  private long count(String name) {
    return name.isEmpty() ? 0 : model.stream().filter(open -> open.name().equals(name)).count();
  }

  private void open(long index, String name) {
    long maxCount = NAMES.stream().mapToLong(this::count).max().orElseThrow();
    boolean isRefused = model.size() == MAX_SESSIONS && (name.isEmpty() || maxCount == 0);

    assertThat(table.open(index, new SessionOpening(SessionTableTest.key(index), name), 0) != null)
        .isEqualTo(isRefused);
    if (!isRefused) {
      if (model.size() == MAX_SESSIONS) {
        model.remove(
            model.stream()
                .filter(open -> count(open.name()) == maxCount)
                .findFirst()
                .orElseThrow());
      }
      model.add(new Open(index, name));
    }
  }

  private void reopen(boolean bySnapshot) throws IOException {
    for (StateRecord record : records.drain()) {
      stored.compute(
          ByteBuffer.wrap(record.key()), (_, _) -> record.value() == null ? null : record);
    }
    long hash = table.hash();
    if (bySnapshot) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      table.capture().writeTo(out);
      table = SessionTable.restore(SETTINGS, new ByteArrayInputStream(out.toByteArray()));
      table.persistTo(records);
    } else {
      table = SessionTable.load(SETTINGS, List.copyOf(stored.values()), records);
    }
    assertThat(table.hash()).isEqualTo(hash);
  }
}
