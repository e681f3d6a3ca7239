package io.bowline.raft.runtime.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.state.Applier;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DatabaseSpaceMonitorTest {
  private static final class DatabaseWithSpace implements Applier.Durable {
    @Override
    public List<StateRecord> stored() {
      return List.of();
    }

    @Override
    public void store(List<StateRecord> changes) {}
  }

  private final ManualEnvironment environment = new ManualEnvironment();
  private final DatabaseSpaceMonitor monitor =
      new DatabaseSpaceMonitor(
          new DatabaseWithSpace(),
          new GuardedEnvironment(environment, GroupId.of("g"), NodeId.of("n1")),
          () -> {},
          _ -> {});

  private int pollsOfNextBackoff() {
    monitor.backOff();
    int polls = 0;
    for (; monitor.isFull() && polls < 100; polls++) {
      environment.advance(environment.untilNextTimer());
      monitor.poll();
    }
    return polls;
  }

  @Test
  void backoffDoublesWhileReopeningsRepeatAndResetsAfterAPause() {
    assertThat(Stream.generate(this::pollsOfNextBackoff).limit(7))
        .containsExactly(1, 2, 4, 8, 16, 25, 25);

    environment.advance(30 * ManualEnvironment.SECOND);

    assertThat(pollsOfNextBackoff()).isEqualTo(1);
  }
}
