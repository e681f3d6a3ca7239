package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Tests which index a replica must apply after startup before it serves.
class StartupCatchUpTrackerTest {
  private static final Member SELF = voter("n1");
  private static final Member LEADER = voter("n2");

  private final RaftCore core =
      new TestNode(SELF, Membership.of(SELF, LEADER), new SplittableRandom(1)).core;

  private static Member voter(String name) {
    NodeId id = NodeId.of(name);
    return Member.voter(id, "").withIncarnation(ScenarioCoreHarness.incarnationOf(id));
  }

  /// Delivers the next entry from the leader of term 2.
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
  void offerToQuiesceGivesTheTargetAfterASnapshot() {
    CoreConfig quiescing =
        new CoreConfig(
            SELF.id(),
            ScenarioCoreHarness.incarnationOf(SELF.id()),
            100_000_000,
            1_000_000_000,
            4_000,
            4,
            1_000,
            20_000,
            100,
            /* preVote= */ true,
            /* checkQuorum= */ true,
            /* restAfterNanos= */ 1_000_000_000,
            /* sendsFreshSnapshots= */ true,
            1);
    Membership members = Membership.of(SELF, LEADER);
    RaftCore joining =
        new RaftCore(
            quiescing, new Ballot(2, null), LogShape.EMPTY, members, null, new SplittableRandom(1));
    Peer leader = ScenarioCoreHarness.peerOf(LEADER.id());
    SnapshotMeta snapshot =
        new SnapshotMeta(
            new SnapshotId(0, 7),
            new EntryId(6, 2),
            0,
            members,
            new MembershipAt(EntryId.ZERO, members));
    List<Effect> effects = new ArrayList<>();

    for (Input input :
        List.of(
            new Input.SnapshotReceived(leader, 2, 1, snapshot),
            new Input.Durable(1),
            new Input.Receive(
                new Message.Quiesce(LEADER.id(), 2, 1, 1, 6), leader.incarnation()))) {
      joining.step(input, 0, effects);
    }

    assertThat(effects).hasAtLeastOneElementOfType(Effect.Quiesced.class);
    assertThat(joining.startupCatchUpIndex()).isEqualTo(6);
  }

  @Test
  void staleCommitIndexOfANewLeaderIsNoTarget() {
    append(1, 1);
    assertThat(core.startupCatchUpIndex()).isEqualTo(Long.MAX_VALUE);
    append(2, 2);
    assertThat(core.startupCatchUpIndex()).isEqualTo(2);
  }
}
