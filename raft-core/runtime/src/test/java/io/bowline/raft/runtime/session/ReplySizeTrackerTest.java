package io.bowline.raft.runtime.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.runtime.request.AccessCountingList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that sessions are sorted once while near the size limit, not for every eviction.
class ReplySizeTrackerTest {
  private static final long ALLOWED = 100;

  private final SessionState one = new SessionState(1, new SessionKey(1, 1), 0);
  private final SessionState other = new SessionState(2, new SessionKey(2, 2), 0);
  private final AccessCountingList<SessionState> sessions =
      new AccessCountingList<>(List.of(one, other));
  private final ReplySizeTracker bytes = new ReplySizeTracker(sessions);

  private void setReplyBytes(SessionState session, long kept) {
    bytes.beforeChange(session);
    session.bytes = kept;
    bytes.afterChange(session, ALLOWED);
  }

  @Test
  void keepsSessionsSortedBySizeUntilReplyBytesFallBelowHalfTheLimit() {
    setReplyBytes(one, 80);
    setReplyBytes(other, 30);
    assertThat(bytes.largestExcept(null)).isSameAs(one);
    sessions.accesses = 0;

    setReplyBytes(one, 20);
    assertThat(bytes.largestExcept(null)).isSameAs(other);
    assertThat(sessions.accesses).isZero();

    setReplyBytes(one, 0);
    assertThat(bytes.largestExcept(other)).isNull();
    assertThat(sessions.accesses).isPositive();
  }
}
