package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import java.util.ArrayList;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests which index a replica must apply after startup before it serves. */
class StartupCatchUpTrackerTest {
  private static final Member SELF = voter("n1");
  private static final Member LEADER = voter("n2");

  private final RaftCore core =
      new TestNode(SELF, Membership.of(SELF, LEADER), new SplittableRandom(1)).core;

  private static Member voter(String name) {
    NodeId id = NodeId.of(name);
    return Member.voter(id, "").withIncarnation(ScenarioCoreHarness.incarnationOf(id));
  }

  /** Delivers the next entry from the leader of term 2. */
  private void append(long entryTerm, long leaderCommit) {
    EntryId prev = core.status().last();
    EntryId id = new EntryId(prev.index() + 1, entryTerm);
    Message message =
        new Message.AppendEntries(
            LEADER.id(), 2, 1, prev, TestNode.command(id, 0, 0), leaderCommit);
    core.step(
        new Input.Receive(message, ScenarioCoreHarness.incarnationOf(LEADER.id())),
        0,
        new ArrayList<>());
  }

  @Test
  void targetIsTheLeadersCommitIndexAtFirstContact() {
    append(2, 4_000);
    append(2, 5_000);
    assertThat(core.startupCatchUpIndex()).isEqualTo(4_000);
  }

  @Test
  void staleCommitIndexOfANewLeaderIsNoTarget() {
    append(1, 1);
    assertThat(core.startupCatchUpIndex()).isEqualTo(Long.MAX_VALUE);
    append(2, 2);
    assertThat(core.startupCatchUpIndex()).isEqualTo(2);
  }
}
