package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.faults.MemberFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Tests that the multi-step membership faults reach the states that they are designed to produce.
class MemberFaultTest {
  private final SimulatedCluster cluster = SimulatedCluster.of(3).withSpares(1);

  MemberFaultTest() {
    cluster.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8()).write("sun");
    cluster.settle();
  }

  private Set<String> coverageAfter(Fault fault) {
    cluster.strike(fault);
    cluster.letPass(Duration.ofSeconds(12));
    return cluster.cluster().simulation().marks().seen().keySet();
  }

  @Test
  void faultMakesLeaderSeekVotesDuringItsOwnDemotionThenRestoresAllVoters() {
    int leader = Names.slot(cluster.leader());
    List<Long> terms = new ArrayList<>();
    cluster
        .cluster()
        .network()
        .observe((from, _, message) -> {
          Membership own = cluster.cluster().protocol().node(from).effectiveMembership();
          if (from == leader
              && message instanceof Message.RequestVote
              && own != null
              && ReferenceQuorum.incoming(own).size() == 1
              && !own.isJoint()) {
            terms.add(message.term());
          }
        });

    assertThat(coverageAfter(new MemberFault.LastOfTwo()))
        .contains(MembershipCoverage.PROMOTED.text());

    assertThat(terms).isNotEmpty();
    assertThat(ReferenceQuorum.incoming(cluster.membership())).hasSize(3);
  }

  @Test
  void faultIsolatesOneVoterAndReplacesAllTheOthers() {
    assertThat(coverageAfter(new MemberFault.Exodus(1)))
        .contains(MembershipCoverage.ALL_OTHERS_REPLACED.text());
  }
}
