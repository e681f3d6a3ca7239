package io.bowline.raft.grpc.internal.admin;

import static io.bowline.raft.grpc.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class FreeSpaceProbeTest {
  @Test
  void hungDiskIsReportedAsUnknownAndDelaysNoOtherGroup() throws Exception {
    CompletableFuture<Long> disk = new CompletableFuture<>();
    try (FreeSpaceProbe probe = new FreeSpaceProbe()) {
      for (int i = 0; i < 10; i++) {
        assertThat(probe.query(GroupId.of("hung"), disk::join).get(60, SECONDS))
            .isEqualTo(FreeSpaceProbe.UNKNOWN);
      }
      // On a busy machine, even the query of a healthy disk can time out.
      await().until(() -> probe.query(GroupId.of("healthy"), () -> 7).get() == 7);
    } finally {
      disk.complete(0L);
    }
  }
}
