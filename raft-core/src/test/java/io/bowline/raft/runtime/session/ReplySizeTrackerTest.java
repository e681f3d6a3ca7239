package io.bowline.raft.runtime.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.SessionKey;
import io.bowline.raft.runtime.request.AccessCountingList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that sessions are sorted once while near the size limit, not for every eviction. */
class ReplySizeTrackerTest {
  private static final long ALLOWED = 100;

  private final SessionState one = new SessionState(1, new SessionKey(1, 1), 0);
  private final SessionState other = new SessionState(2, new SessionKey(2, 2), 0);
  private final AccessCountingList<SessionState> sessions =
      new AccessCountingList<>(List.of(one, other));
  private final ReplySizeTracker bytes = new ReplySizeTracker(sessions);

  private void keeps(SessionState session, long kept) {
    bytes.changing(session);
    session.bytes = kept;
    bytes.changed(session, ALLOWED);
  }

  @Test
  void theOrderIsKeptDownToHalfOfTheBound() {
    keeps(one, 80);
    keeps(other, 30);
    assertThat(bytes.largestBut(null)).isSameAs(one);
    sessions.looks = 0;

    keeps(one, 20);
    assertThat(bytes.largestBut(null)).isSameAs(other);
    assertThat(sessions.looks).isZero();

    keeps(one, 0);
    assertThat(bytes.largestBut(other)).isNull();
    assertThat(sessions.looks).isPositive();
  }
}
