package io.bowline.raft.cli.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.proto.AdminOutcome;
import org.junit.jupiter.api.Test;

class AdminRequestRunnerTest {
  @Test
  void progressDoesNotAskTheOperatorToRepeatAChangeThatIsBeingRetried() {
    AdminOutcome unknown =
        AdminOutcome.newBuilder()
            .setKind(AdminOutcome.Kind.UNKNOWN)
            .setMessage("the leader changed: retry on the current leader with index 7")
            .build();

    assertThat(AdminRequestRunner.describeRetry(unknown))
        .contains("not known yet")
        .doesNotContain("retry");
  }

  @Test
  void progressGivesTheReasonForARefusal() {
    AdminOutcome refused = AdminRequestRunner.refused("NOT_LEADER", "n2 is not the leader");

    assertThat(AdminRequestRunner.describeRetry(refused)).isEqualTo("n2 is not the leader");
  }
}
