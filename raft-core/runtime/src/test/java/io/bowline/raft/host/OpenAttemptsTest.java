package io.bowline.raft.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Tests how failed opens are described.
class OpenAttemptsTest {
  private static final GroupId GROUP = GroupId.of("orders");

  private final OpenAttempts attempts = new OpenAttempts(() -> 0, Set.of());

  @Test
  void problemKeepsTheFirstErrorUntilTheReplicaOpens() {
    attempts.onFailed(GROUP, "wrong level");
    attempts.onFailed(GROUP, "wrong level");
    assertThat(attempts.problem(GROUP)).isEqualTo("wrong level");

    attempts.onFailed(GROUP, "busy");
    attempts.onFailed(GROUP, "locked");
    assertThat(attempts.problem(GROUP)).isEqualTo("locked (first error: wrong level)");

    attempts.forgetFailure(GROUP);
    attempts.onFailed(GROUP, "disk full");
    assertThat(attempts.problem(GROUP)).isEqualTo("disk full");
  }
}
