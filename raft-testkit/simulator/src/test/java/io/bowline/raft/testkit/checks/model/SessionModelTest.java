package io.bowline.raft.testkit.checks.model;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.testkit.checks.safety.CheckerFixture;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests the reference session table and the detection of nodes that differ from it.
class SessionModelTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final SessionKey KEY = new SessionKey(3, 4);

  private final SessionModel model =
      new SessionModel(
          new GroupSettings(10 * SECOND, 2, 4, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1),
          new SessionModel.Replies() {
            @Override
            public int hash(long index) {
              return (int) index;
            }

            @Override
            public int length(long index) {
              return 8;
            }
          });

  private final LogTermModel log = new LogTermModel();

  private long entry(EntryType type, long seconds, Payload payload) {
    long index = log.last() + 1;
    EntryBatch batch =
        EntryBatch.builder(new EntryId(index, 1), 1, payload.length(), seconds * SECOND)
            .add(type, payload)
            .build();
    EntryBatch.Cursor cursor = batch.cursor();
    assertThat(cursor.next()).isTrue();
    model.written(cursor);
    log.append(index, index, 1);
    return model.hashAt(index, log);
  }

  private long command(long seconds, long sequence) {
    ByteBuffer header = ByteBuffer.allocate(SessionHeader.BYTES);
    new SessionHeader(1, KEY, sequence, 1).encode(header);
    return entry(EntryType.SESSION_COMMAND, seconds, Payload.of(header.array()));
  }

  @Test
  void retriedCommandDoesNotCacheASecondReply() {
    long opened = entry(EntryType.SESSION_OPEN, 1, KEY.payload());
    long answered = command(1, 1);

    assertThat(answered).isNotEqualTo(opened);
    assertThat(command(1, 1)).as("repeated").isEqualTo(answered);
    assertThat(command(1, 5)).as("beyond the window").isEqualTo(answered);
    assertThat(command(2, 1)).as("used later").isNotEqualTo(answered);
  }

  @Test
  void unusedSessionExpires() {
    long none = entry(EntryType.NO_OP, 1, Payload.EMPTY);
    entry(EntryType.SESSION_OPEN, 1, KEY.payload());

    assertThat(command(11, 1)).isEqualTo(none);
  }

  @Test
  void detectsSessionTableThatDiffersFromModel() {
    CheckerFixture group = new CheckerFixture(3);
    group.protocol.sessions(model);

    group.protocol.sessions(0, 1, 0);
    assertViolation("SESSIONS_MODEL", () -> group.protocol.sessions(0, 2, 7));
  }
}
