package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests how long a restarted voter refuses to vote, in case it granted the leader a lease before
/// the restart. Leases were enabled after the group was created, and that entry has been compacted,
/// so only a snapshot holds the maximum lease duration.
class LeaseAfterRestartTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Peer SELF = ScenarioCoreHarness.peerOf(NodeId.of("n1"));
  private static final EntryId COMPACTED = new EntryId(20, 1);

  @Test
  void withholdsVoteForTheMaximumLeaseStoredInItsSnapshot() {
    assertWithholdsVoteUntil(restart(snapshot(COMPACTED, 5 * SECOND)), 5 * SECOND);
  }

  @Test
  void withholdsVoteForOneMinuteIfItsSnapshotIsLost() {
    assertWithholdsVoteUntil(restart(null), 60 * SECOND);
  }

  @Test
  void withholdsVoteForOneMinuteIfThereIsAGapBetweenSnapshotAndLog() {
    assertWithholdsVoteUntil(restart(snapshot(new EntryId(10, 1), 0)), 60 * SECOND);
  }

  @Test
  void withholdsVoteOnlyForTheConfiguredLeaseAfterReceivingASnapshot() {
    CoreState state = restart(null);
    state.beginStep(SECOND, new ArrayList<>());

    state.recoverMembership(snapshot(COMPACTED, 5 * SECOND));

    assertWithholdsVoteUntil(state, 5 * SECOND);
  }

  @Test
  void stopsWithholdingVoteWhenTheLeaderReleasesItsLease() {
    CoreState state = restart(null);

    state.leaseGrant.release();

    assertThat(state.leaseGrant.isActive()).isFalse();
  }

  @Test
  void noGroupCanConfigureALongerLeaseThanARestartedVoterAssumes() {
    Problems problems = new Problems("settings");

    problems.check(settings(LeaseGrant.MAX_LEASE_NANOS + 1));

    assertThatThrownBy(problems::throwIfAny).hasMessageContaining("leaseBound");
  }

  private static void assertWithholdsVoteUntil(CoreState state, long nanos) {
    state.beginStep(nanos - 1, new ArrayList<>());
    assertThat(state.leaseGrant.isActive()).isTrue();
    state.beginStep(nanos, new ArrayList<>());
    assertThat(state.leaseGrant.isActive()).isFalse();
  }

  private static CoreState restart(@Nullable SnapshotMeta snapshot) {
    CoreConfig config =
        new CoreConfig(
            SELF.id(),
            SELF.incarnation(),
            SECOND / 10,
            SECOND,
            1,
            1,
            1,
            1,
            1,
            true,
            true,
            0,
            false,
            1);
    LogShape log = new LogShape(COMPACTED, List.of(), List.of(), 0);
    CoreState state =
        new CoreState(config, new Ballot(1, null), log, membership(0), snapshot, new Random(1));
    state.beginStep(0, new ArrayList<>());
    state.leaseGrant.afterStart();
    return state;
  }

  private static SnapshotMeta snapshot(EntryId last, long leaseBoundNanos) {
    MembershipAt current = new MembershipAt(new EntryId(5, 1), membership(leaseBoundNanos));
    return new SnapshotMeta(new SnapshotId(1, 1), last, 0, membership(0), current);
  }

  private static Membership membership(long leaseBoundNanos) {
    Member self = Member.voter(SELF.id(), "").withIncarnation(SELF.incarnation());
    return new Membership(List.of(self), settings(leaseBoundNanos), List.of(), Origin.NONE);
  }

  private static GroupSettings settings(long leaseBoundNanos) {
    return new GroupSettings(
        3_600 * SECOND, 10_000, 4_096, GroupSettings.DEFAULT_REPLY_BYTES, leaseBoundNanos, 1, 1);
  }
}
