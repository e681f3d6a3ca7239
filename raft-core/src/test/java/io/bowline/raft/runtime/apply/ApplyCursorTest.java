package io.bowline.raft.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.EntryType;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SessionKey;
import io.bowline.raft.runtime.request.AdmissionControl;
import io.bowline.raft.runtime.request.AdmissionControlTest;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.session.SessionTableTest;
import java.util.List;
import org.junit.jupiter.api.Test;

class ApplyCursorTest {
  private static final GroupSettings ONE_SESSION = new GroupSettings(1_000, 1, 16, 0, 1);

  /** An applier that fails if it is called. */
  private static final Applier UNUSED_APPLIER =
      new Applier() {
        @Override
        public void apply(Commands commands) {
          throw new AssertionError(commands);
        }

        @Override
        public byte[] encodeReply(Object reply) {
          throw new AssertionError(reply);
        }
      };

  /**
   * New session limits in a membership entry must take effect from the very next entry. Otherwise
   * replicas that split the log into different batches would diverge.
   */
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
    SessionTable sessions = new SessionTable(new GroupSettings(1_000, 9, 16, 0, 1));
    CompletionBatch outcomes =
        new CompletionBatch(new AdmissionControl(AdmissionControlTest.CONFIG, () -> 0));

    boolean hasCommand =
        new ApplyCursor(batch, null, sessions, UNUSED_APPLIER, outcomes, null).next();

    assertThat(hasCommand).isFalse();
    assertThat(sessions.size()).isOne();
  }
}
