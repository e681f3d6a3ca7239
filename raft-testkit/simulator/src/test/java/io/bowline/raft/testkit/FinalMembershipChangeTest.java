package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.engine.Prng;
import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests the membership change that must succeed at the end of a run.
class FinalMembershipChangeTest {
  /// A seed from which the operator draws the addition of a voter.
  private static final long ADD_VOTER = 4;

  @Test
  void mayReuseTheMachineOfAReplicaThatTheLeaderHasJustRefused() {
    long seed =
        LongStream.range(0, 30)
            .filter(candidate -> isRefusedAsRemoved(addAfterRefusal(candidate, /* atOnce= */ true)))
            .findFirst()
            .orElseThrow(() -> new AssertionError("no request overtook the connection's end"));

    assertThat(addAfterRefusal(seed, /* atOnce= */ false)).isInstanceOf(Done.class);
  }

  /// Begins the final change at the instant at which the leader refuses a removed replica. The
  /// change wipes that replica's machine and adds it.
  ///
  /// @param atOnce whether the operator skips its wait before the first attempt
  private static MembershipOutcome addAfterRefusal(long seed, boolean atOnce) {
    SimulatedCluster cluster = SimulatedCluster.of(3, seed);
    cluster.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8()).write("first");
    NodeId node = cluster.followers().getFirst();
    assertThat(cluster.change(new MemberChange.Remove(node))).isInstanceOf(Done.class);
    cluster.letPass(Duration.ofSeconds(1));
    assertThat(cluster.change(new MemberChange.AddLearner(node, cluster.address(node))))
        .matches(FinalMembershipChangeTest::isRefusedAsRemoved);

    OperatorRequest request = cluster.cluster().operators().submitRandomChange(new Prng(ADD_VOTER));
    assertThat(request.change().newcomers()).containsExactly(node);
    if (atOnce) {
      request.waitFor(0);
    }
    return cluster.awaitOutcome(request);
  }

  private static boolean isRefusedAsRemoved(MembershipOutcome outcome) {
    return outcome instanceof Refused refused && refused.reason() == Reason.REMOVED;
  }
}
