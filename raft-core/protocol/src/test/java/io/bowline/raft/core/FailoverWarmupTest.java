package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import org.junit.jupiter.api.Test;

class FailoverWarmupTest {
  @Test
  void warmupCoversElectionCommitAndTransfer() {
    CoreStatus end = FailoverWarmup.run();

    assertThat(end.commitIndex()).as("the no-op and one proposal").isEqualTo(2);
    assertThat(end.term()).isEqualTo(3);
    assertThat(end.leader()).isEqualTo(NodeId.of("other"));
  }
}
