package io.bowline.raft.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerMetricsSamplerTest {
  private static final NodeId N2 = NodeId.of("n2");
  private static final Peer PEER = new Peer(N2, new Incarnation(1, 2));
  private static final long SECOND = 1_000_000_000;

  private final List<String> published = new ArrayList<>();
  private final PeerMetricsSampler sampler =
      new PeerMetricsSampler(
          RecordedMetrics.reportingTo(
              new NodeMetrics.Sink() {
                @Override
                public void set(String name, long value) {}

                @Override
                public void set(String name, NodeId peer, long value) {
                  published.add(name + " of " + peer + " = " + value);
                }

                @Override
                public void remove(NodeId peer) {
                  published.add("removed " + peer);
                }

                @Override
                public void add(String name, long delta) {}

                @Override
                public void time(String name, long nanos) {}
              }),
          index -> (10 - index) * 40);

  private static CoreStatus core(List<CoreStatus.Replication> peers) {
    return core(peers, NodeId.of("n3"));
  }

  private static CoreStatus core(List<CoreStatus.Replication> peers, NodeId third) {
    NodeId self = NodeId.of("n1");
    Membership members =
        Membership.of(
            Member.voter(self, "a:1"),
            Member.voter(third, "c:3"),
            Member.voter(N2, "b:2").as(Member.Role.LEARNER).withIncarnation(PEER.incarnation()));
    EntryId last = new EntryId(9, 3);
    return new CoreStatus(
        self,
        NodeRole.LEADER,
        3,
        null,
        self,
        last,
        9,
        7,
        null,
        0,
        members,
        new EntryBatch.MembershipAt(EntryId.ZERO, members),
        peers,
        null);
  }

  private static CoreStatus leaderStatus(String state, long matchIndex) {
    return core(
        List.of(
            new CoreStatus.Replication(
                PEER, state, 1, matchIndex + 1, matchIndex, 80, null, null, null)));
  }

  @Test
  void leaderPublishesLagInflightBytesAndState() {
    sampler.sampleIfDue(-5 * SECOND, () -> leaderStatus("replicate", 7));

    assertThat(published)
        .containsExactly(
            "bowline.peer.lag.entries of n2 = 2",
            "bowline.peer.lag.bytes of n2 = 80",
            "bowline.peer.inflight.bytes of n2 = 80",
            "bowline.peer.state of n2 = 2");
  }

  @Test
  void resetsPeerMetricsToZeroOnceAfterLosingLeadership() {
    sampler.sampleIfDue(0, () -> leaderStatus("probe", 0));
    published.clear();

    sampler.sampleIfDue(SECOND, () -> core(List.of()));
    sampler.sampleIfDue(2 * SECOND, () -> core(List.of()));

    assertThat(published)
        .containsExactly(
            "bowline.peer.lag.entries of n2 = 0",
            "bowline.peer.lag.bytes of n2 = 0",
            "bowline.peer.inflight.bytes of n2 = 0",
            "bowline.peer.state of n2 = 0");
  }

  @Test
  void learnerIsJoiningOnlyWhileItIsReachableAndHasNeverCaughtUp() {
    long now = 0;
    for (ServingProblem problem :
        Arrays.asList(
            ServingProblem.UNREACHABLE,
            ServingProblem.NEEDS_SNAPSHOT,
            null,
            ServingProblem.LOG_LAGGING)) {
      var peer = new CoreStatus.Replication(PEER, "replicate", 1, 8, 7, 0, null, null, problem);
      sampler.sampleIfDue(now++ * SECOND, () -> core(List.of(peer)));
    }

    assertThat(published)
        .filteredOn(line -> line.contains("joining"))
        .containsExactly("bowline.peer.joining of n2 = 1", "bowline.peer.joining of n2 = 0");
  }

  @Test
  void doesNotBuildStatusWithinSamplingInterval() {
    sampler.sampleIfDue(0, () -> leaderStatus("probe", 0));

    sampler.sampleIfDue(
        SECOND / 5,
        () -> {
          throw new AssertionError("status was requested within the sampling interval");
        });
  }

  @Test
  void removesGaugesOfAFormerMemberEvenAfterLosingLeadership() {
    Peer leaving = new Peer(NodeId.of("n4"), new Incarnation(3, 4));
    var progress = new CoreStatus.Replication(leaving, "probe", 1, 1, 0, 0, null, null, null);
    sampler.sampleIfDue(0, () -> leaderStatus("probe", 0));
    sampler.sampleIfDue(SECOND, () -> core(List.of(progress), leaving.id()));
    sampler.sampleIfDue(2 * SECOND, () -> core(List.of(), leaving.id()));
    published.clear();

    sampler.sampleIfDue(3 * SECOND, () -> core(List.of()));
    sampler.sampleIfDue(4 * SECOND, () -> core(List.of()));

    assertThat(published).containsExactly("removed n4");
  }
}
