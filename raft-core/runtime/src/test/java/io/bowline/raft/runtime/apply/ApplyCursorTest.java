package io.bowline.raft.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.runtime.compare.ReplyHashes;
import io.bowline.raft.runtime.request.AdmissionControl;
import io.bowline.raft.runtime.request.AdmissionControlTest;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.session.SessionTableTest;
import io.bowline.raft.runtime.state.Applier;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class ApplyCursorTest {
  private static final GroupSettings ONE_SESSION =
      new GroupSettings(1_000, 1, 16, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1);

  /// An applier whose replies are byte arrays. The tests advance the cursor themselves.
  private static final Applier RAW_REPLIES =
      new Applier() {
        @Override
        public void apply(Commands commands) {
          throw new AssertionError(commands);
        }

        @Override
        public byte[] encodeReply(Object reply) {
          return (byte[]) reply;
        }
      };

  /// New session limits in a membership entry must take effect from the very next entry. Otherwise
  /// replicas that split the log into different batches would diverge.
  @Test
  void membershipEntryUpdatesSessionLimitsWithinBatch() {
    List<Member> members = List.of(Member.voter(NodeId.of("n1"), "local:1"));
    byte[] membership = new Membership(members, ONE_SESSION).encode();
    EntryBatch batch =
        EntryBatch.builder(new EntryId(1, 1), 3, membership.length + 2L * SessionKey.BYTES, 500)
            .add(EntryType.MEMBERSHIP, membership)
            .add(EntryType.SESSION_OPEN, SessionTableTest.key(1).payload())
            .add(EntryType.SESSION_OPEN, SessionTableTest.key(2).payload())
            .build();
    SessionTable sessions =
        new SessionTable(
            new GroupSettings(1_000, 9, 16, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1));
    CompletionBatch outcomes =
        new CompletionBatch(new AdmissionControl(AdmissionControlTest.CONFIG, () -> 0));

    boolean hasCommand =
        new ApplyCursor(batch, null, sessions, RAW_REPLIES, outcomes, new ReplyHashes(), null)
            .next();

    assertThat(hasCommand).isFalse();
    assertThat(sessions.size()).isOne();
  }

  @Test
  void replyCodecFailureIsKeptForTheLogAndDoesNotStopTheBatch() {
    SessionTable sessions = new SessionTable(ONE_SESSION);
    SessionKey key = SessionTableTest.key(1);
    assertThat(sessions.open(1, new SessionOpening(key, ""), 0)).isNull();
    EntryBatch batch =
        EntryBatch.builder(new EntryId(2, 1), 1, SessionHeader.BYTES, 0)
            .add(EntryType.SESSION_COMMAND, new SessionHeader(1, key, 1, 1), Payload.EMPTY)
            .build();
    CompletionBatch outcomes =
        new CompletionBatch(new AdmissionControl(AdmissionControlTest.CONFIG, () -> 0));
    ApplyCursor cursor =
        new ApplyCursor(batch, null, sessions, RAW_REPLIES, outcomes, new ReplyHashes(), null);

    assertThat(cursor.next()).isTrue();
    cursor.reply("not a byte array");

    assertThat(cursor.next()).isFalse();
    assertThat(cursor.encodingFailure()).isInstanceOf(ClassCastException.class);
  }

  @Test
  void applyingSessionCommandAllocatesOnlyItsReply() throws ReflectiveOperationException {
    int count = 1_000;
    SessionTable sessions = new SessionTable(ONE_SESSION);
    SessionKey key = SessionTableTest.key(1);
    assertThat(sessions.open(1, new SessionOpening(key, ""), 0)).isNull();
    EntryBatch.Builder batch =
        EntryBatch.builder(new EntryId(2, 1), count, (long) count * SessionHeader.BYTES, 0);
    for (int sequence = 1; sequence <= count; sequence++) {
      batch.add(
          EntryType.SESSION_COMMAND, new SessionHeader(1, key, sequence, sequence), Payload.EMPTY);
    }
    CompletionBatch outcomes =
        new CompletionBatch(new AdmissionControl(AdmissionControlTest.CONFIG, () -> 0));
    ApplyCursor cursor =
        new ApplyCursor(
            batch.build(), null, sessions, RAW_REPLIES, outcomes, new ReplyHashes(), null);
    byte[] reply = new byte[8];
    for (int i = 0; i < 2 && cursor.next(); i++) { // The first commands load classes.
      cursor.reply(reply);
    }
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    long before = threads.getCurrentThreadAllocatedBytes();
    int applied = 0;
    for (; cursor.next(); applied++) {
      cursor.reply(reply);
    }
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;

    assertThat(applied).isEqualTo(count - 2);
    // One Payload takes 24 bytes, or 32 without compressed pointers.
    assertThat(allocated / applied).isLessThan(40);
  }
}
