package io.bowline.raft.storage.directory.legacy;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.log.LegacyLog;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Checks that migration reproduces the client session rules of format version 1, in cases that the
/// recorded version 1 directories do not cover.
class LegacyEntryConverterTest {
  private static final long LIFETIME = 100;
  private final LegacyEntryConverter converter =
      new LegacyEntryConverter(
          new GroupSettings(LIFETIME, 2, 4, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1));
  private long index;
  private long time;

  @Test
  void commandKeepsItsIndexTermTimeAndBytes() {
    time = 17;
    EntryBatch.Cursor entry = convert(EntryType.COMMAND, 42);
    assertThat(List.of(entry.index(), entry.term(), entry.time())).containsExactly(1L, 3L, 17L);
    assertThat(entry.payload()).isEqualTo(FieldCodec.buffer(8).putLong(0, 42));
  }

  @Test
  void fullTableEvictsTheLeastRecentlyUsedSession() {
    long first = open();
    long second = open();
    assertThat(applies(first, 1)).isTrue();
    long third = open();
    assertThat(applies(second, 1)).isFalse();
    assertThat(applies(first, 2)).isTrue();
    assertThat(applies(third, 1)).isTrue();
  }

  @Test
  void sessionExpiresOneLifetimeAfterItsLastUse() {
    long session = open();
    for (int sequence = 1; sequence <= 2; sequence++) {
      time += LIFETIME - 1;
      assertThat(applies(session, sequence)).isTrue();
    }
    time += LIFETIME;
    assertThat(applies(session, 3)).isFalse();
  }

  @Test
  void commandOfAClosedSessionIsNotApplied() {
    long session = open();
    convert(EntryType.SESSION_CLOSE, session, 0, 0);
    assertThat(applies(session, 1)).isFalse();
  }

  @Test
  void commandTooFarAheadInItsSessionAppliesOnlyAfterOlderRepliesAreReleased() {
    long session = open();
    assertThat(applies(session, 5)).isFalse();
    convert(EntryType.SESSION_COMMAND, session, 2, 2);
    assertThat(applies(session, 5)).isTrue();
  }

  private long open() {
    return convert(EntryType.SESSION_OPEN).index();
  }

  private boolean applies(long session, long sequence) {
    return convert(EntryType.SESSION_COMMAND, session, sequence, 1).type() == EntryType.COMMAND;
  }

  private EntryBatch.Cursor convert(EntryType type, long... fields) {
    ByteBuffer payload = FieldCodec.buffer(Long.BYTES * fields.length);
    payload.asLongBuffer().put(fields);
    EntryBatch.Cursor entry =
        converter
            .convert(new LegacyLog.Entry(new EntryId(++index, 3), time, type, payload))
            .cursor();
    assertThat(entry.next()).isTrue();
    return entry;
  }
}
