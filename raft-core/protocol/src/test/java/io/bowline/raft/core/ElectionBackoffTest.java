package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests how the election timeout grows after repeated elections. The base timeout is 1 s, and the
/// random jitter is fixed at its maximum (protocol.md rule 40).
class ElectionBackoffTest {
  private static final long SECOND = 1_000_000_000L;
  private static final NodeId SELF = NodeId.of("n1");
  private static final NodeId OTHER = NodeId.of("n2");

  private static final RandomGenerator LONGEST =
      new RandomGenerator() {
        @Override
        public long nextLong() {
          return 0;
        }

        @Override
        public long nextLong(long bound) {
          return bound - 1;
        }
      };

  private RaftCore core = core(SECOND);
  private long now;
  private long wakeAt;

  private static RaftCore core(long quiesceAfterNanos) {
    Member[] members =
        Stream.of(SELF, OTHER, NodeId.of("n3"))
            .map(id -> Member.voter(id, "").withIncarnation(ScenarioCoreHarness.incarnationOf(id)))
            .toArray(Member[]::new);
    CoreConfig config =
        new CoreConfig(
            SELF,
            ScenarioCoreHarness.incarnationOf(SELF),
            SECOND / 10,
            SECOND,
            4_000,
            4,
            1_000,
            20_000,
            100,
            true,
            true,
            quiesceAfterNanos,
            false,
            1);
    return new RaftCore(config, Ballot.NONE, LogShape.EMPTY, Membership.of(members), LONGEST);
  }

  private void step(Input input) {
    List<Effect> effects = new ArrayList<>();
    core.step(input, now, effects);
    for (Effect effect : effects) {
      if (effect instanceof Effect.WakeAt at) {
        wakeAt = at.deadlineNanos();
      }
    }
    for (Effect effect : effects) {
      if (effect instanceof Effect.SaveBallot ballot) {
        step(new Input.Durable(ballot.write()));
      }
    }
  }

  private void receive(Message message) {
    step(new Input.Receive(message, ScenarioCoreHarness.incarnationOf(OTHER)));
  }

  private long secondsUntilCampaign() {
    long began = now;
    while (core.status().role() == NodeRole.FOLLOWER) {
      now = Math.max(now, wakeAt);
      step(new Input.Wake());
    }
    return Math.round((now - began) / 1e9);
  }

  /// Votes in an election that has no winner, and returns the seconds until this node campaigns.
  private long timeoutAfterVote(boolean transfer) {
    receive(new Message.RequestVote(OTHER, core.status().term() + 1, EntryId.ZERO, transfer));
    return secondsUntilCampaign();
  }

  private List<Long> fiveVotes(boolean transfer) {
    return Stream.generate(() -> timeoutAfterVote(transfer)).limit(5).toList();
  }

  private long timeoutAfterHeartbeat() {
    receive(new Message.Heartbeat(OTHER, core.status().term(), 1, 1, 0, 0));
    return secondsUntilCampaign();
  }

  @Test
  void consecutiveElectionsDoubleTheTimeoutUpToThreeTimes() {
    assertThat(fiveVotes(false)).containsExactly(2L, 4L, 8L, 16L, 16L);
  }

  @Test
  void leadershipTransfersCauseNoBackoff() {
    assertThat(fiveVotes(true)).containsOnly(2L);
  }

  @Test
  void electionTimeoutDoesNotBackOffWhenQuiescenceIsDisabled() {
    core = core(0);

    assertThat(fiveVotes(false)).containsOnly(2L);
  }

  @Test
  void backoffResetsAfterTwentyTimeouts() {
    fiveVotes(false);

    assertThat(timeoutAfterHeartbeat()).as("16 s into the term").isEqualTo(16);
    assertThat(timeoutAfterHeartbeat()).as("32 s into the term").isEqualTo(2);
    assertThat(timeoutAfterVote(false)).isEqualTo(2);
  }

  @Test
  void candidateBacksOffAfterEachFailedElection() {
    step(new Input.Wake());
    List<Long> began = new ArrayList<>();
    while (began.size() < 5) {
      now = wakeAt;
      step(new Input.Wake());
      receive(new Message.PreVoteReply(OTHER, core.status().term() + 1, true));
      if (core.status().term() > began.size()) {
        began.add(Math.round(now / 1e9));
      }
    }

    assertThat(began).containsExactly(2L, 4L, 8L, 16L, 32L);
  }
}
