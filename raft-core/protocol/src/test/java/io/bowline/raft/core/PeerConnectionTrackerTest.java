package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import org.junit.jupiter.api.Test;

class PeerConnectionTrackerTest {
  private static final Peer MEMBER = new Peer(NodeId.of("n2"), new Incarnation(1, 2));
  private static final Peer REMOVED = new Peer(NodeId.of("n3"), new Incarnation(1, 3));
  private static final Membership EFFECTIVE = Membership.of(Member.voter(MEMBER.id(), "n2:1"));

  private final PeerConnectionTracker tracker = new PeerConnectionTracker();

  @Test
  void forgetsOnlyTheConnectionsOfFormerMembers() {
    tracker.connected(MEMBER, 0);
    tracker.connected(REMOVED, 0);

    tracker.keepOnly(MEMBER::equals, EFFECTIVE);

    assertThat(tracker.isConnected(MEMBER)).isTrue();
    assertThat(tracker.isConnected(REMOVED)).isFalse();
  }

  @Test
  void forgetsOnlyTheLostConnectionsOfFormerMembers() {
    tracker.setConnectedReplica(MEMBER.id(), null, 0);
    tracker.setConnectedReplica(REMOVED.id(), null, 0);

    tracker.keepOnly(MEMBER::equals, EFFECTIVE);

    assertThat(tracker.isLost(MEMBER)).isTrue();
    assertThat(tracker.isLost(REMOVED)).isFalse();
  }
}
