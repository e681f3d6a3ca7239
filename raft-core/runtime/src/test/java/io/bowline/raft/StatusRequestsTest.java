package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.host.request.StatusRequests;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StatusRequestsTest {
  @Test
  void callersOverTheLimitShareOneRequest() throws Exception {
    ManualEnvironment environment = new ManualEnvironment();
    ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
    StatusRequests<Long> requests = new StatusRequests<>(node.runtime, CoreStatus::commitIndex);
    var futures = Stream.generate(requests::request).limit(1_000).distinct().toList();
    environment.run();
    assertThat(futures.size()).isEqualTo(StatusRequests.MAX_OUTSTANDING);
    assertThat(futures).allMatch(future -> future.getNow(0L) == 1);

    node.propose(1);
    var later = requests.request();
    environment.run();
    assertThat(later).isCompletedWithValue(2L);
  }
}
