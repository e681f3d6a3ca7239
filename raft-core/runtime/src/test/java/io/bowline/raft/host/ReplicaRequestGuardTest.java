package io.bowline.raft.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.host.ReplicaRequestGuard.Verdict;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.model.GroupId;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReplicaRequestGuardTest {
  private static final GroupId GROUP = GroupId.of("g");

  /// The fake clock. It starts close to overflow, because a monotonic clock may start at any value.
  private long now = Long.MAX_VALUE - 5;

  private final ReplicaRequestGuard guard = new ReplicaRequestGuard(() -> now, 1);

  private static HostMessage.Guarded request(long ageNanos, HostMessage.@Nullable Nonce nonce) {
    return new HostMessage.Guarded(
        ageNanos, nonce, null, new HostMessage.CreateReplica(1, GROUP, null));
  }

  @Test
  void nonceExpires() {
    HostMessage.Guarded request = request(0, guard.issueNonce());
    now += ReplicaRequestGuard.NONCE_LIFETIME_NANOS;
    assertThat(guard.hasValidNonce(request)).isTrue();
    now++;
    assertThat(guard.hasValidNonce(request)).isFalse();
  }

  @Test
  void nonceOfAnotherProcessIsInvalid() {
    HostMessage.Nonce nonce = new ReplicaRequestGuard(() -> now, 2).issueNonce();

    assertThat(guard.hasValidNonce(request(0, nonce))).isFalse();
  }

  @Test
  void requestIsStaleOnlyIfTheReplicaChangedAfterItWasFirstSent() {
    guard.recordChange(GROUP);
    now += 10;

    assertThat(guard.check(request(10, null))).isEqualTo(Verdict.UNCHANGED);
    assertThat(guard.check(request(11, null))).isEqualTo(Verdict.CHANGED);
  }

  @Test
  void noOpCountsFromItsStartAndNeverHidesALaterOne() {
    now += 100;
    guard.recordNoOp(request(10, null));
    guard.recordNoOp(request(50, null));

    assertThat(guard.check(request(10, null))).isEqualTo(Verdict.UNCHANGED);
    assertThat(guard.check(request(11, null))).isEqualTo(Verdict.CHANGED);
  }

  @Test
  void evictingABackdatedNoOpDoesNotExtendTheHistory() {
    guard.recordNoOp(request(50, null));
    for (int i = 0; i < ReplicaRequestGuard.MAX_GROUPS; i++) {
      guard.recordChange(GroupId.of("other" + i));
    }

    assertThat(guard.check(request(1, null))).isEqualTo(Verdict.UNKNOWN);
  }

  @Test
  void verdictIsUnknownForARequestOlderThanTheRetainedHistory() {
    now += 100;
    guard.recordChange(GROUP);
    now += 10;
    for (int i = 0; i < ReplicaRequestGuard.MAX_GROUPS; i++) {
      guard.recordChange(GroupId.of("other" + i));
    }

    assertThat(guard.check(request(11, null))).isEqualTo(Verdict.UNKNOWN);
    assertThat(guard.check(request(9, null))).isEqualTo(Verdict.UNCHANGED);
  }
}
