package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.exec.ManualEnvironment;
import org.junit.jupiter.api.Test;

class EntryTimestampTest {
  /// With an earlier timestamp, a lock would expire before its holder's own clock says so.
  @Test
  void proposalThatArrivesDuringAPauseIsNotStampedBeforeItsArrival() throws Exception {
    ManualEnvironment environment = new ManualEnvironment();
    ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
    node.propose(1);

    node.runtime.parts.mailbox.execute(() -> {
      environment.pause(3 * SECOND);
      node.offer(1);
    });
    environment.run();

    assertThat(timeAt(node, 3) - timeAt(node, 2)).isEqualTo(3 * SECOND);
  }

  private static long timeAt(ManuallySteppedNode node, long index) throws Exception {
    return node.setup.storage().read(index, 1).timeAt(index);
  }
}
