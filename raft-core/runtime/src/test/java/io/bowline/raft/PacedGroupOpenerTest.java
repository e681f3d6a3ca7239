package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.host.PacedGroupOpener;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PacedGroupOpenerTest {
  @Test
  void hungOpensDoNotKeepOtherGroupsClosed() {
    ManualEnvironment environment = new ManualEnvironment();
    NodeId self = NodeId.of("n1");
    List<GroupId> groups = IntStream.range(0, 10).mapToObj(i -> GroupId.of("g" + i)).toList();
    List<GroupId> started = new ArrayList<>();
    try (LoopbackNetwork network = new LoopbackNetwork()) {
      new PacedGroupOpener(
              self,
              environment,
              network.transport("local:1"),
              new GroupRegistry(self),
              groups,
              group -> {
                started.add(group);
                return new CompletableFuture<>();
              },
              _ -> {})
          .start();
      environment.advance(ManualEnvironment.SECOND);
      assertThat(started).hasSize(8);

      environment.advance(2 * ManualEnvironment.SECOND);
      assertThat(started).isEqualTo(groups);
    }
  }

  @Test
  void failedOpensDoNotCountAsElections() {
    ManualEnvironment environment = new ManualEnvironment();
    NodeId self = NodeId.of("n1");
    List<GroupId> groups = IntStream.range(0, 100).mapToObj(i -> GroupId.of("g" + i)).toList();
    try (LoopbackNetwork network = new LoopbackNetwork()) {
      var results =
          new PacedGroupOpener(
                  self,
                  environment,
                  network.transport("local:1"),
                  new GroupRegistry(self),
                  groups,
                  _ -> CompletableFuture.completedFuture(HostResult.failed("no")),
                  _ -> {})
              .start();
      for (int i = 0; i < 50; i++) {
        environment.advance(ManualEnvironment.SECOND / 50);
      }

      assertThat(results.values()).allMatch(CompletableFuture::isDone);
    }
  }
}
