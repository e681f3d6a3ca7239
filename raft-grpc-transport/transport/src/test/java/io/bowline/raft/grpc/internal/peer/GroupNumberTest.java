package io.bowline.raft.grpc.internal.peer;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.TestHost;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.model.GroupId;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class GroupNumberTest {
  @Test
  void numbersStayInRangeAndSkipOpenGroups() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve()) {
      n1.setPeers(n2);
      await().until(() -> !n1.connected.isEmpty());
      GroupStreamBinding lasting = (GroupStreamBinding) n1.connected.element().link();
      GroupId group = GroupId.of("temporary");
      for (int i = 0; i <= NetworkInputChecks.MAX_GROUPS; i++) {
        GroupStreamBinding binding = lasting.stream.bindingFor(group);
        assertThat(binding.number)
            .isBetween(1, NetworkInputChecks.MAX_GROUPS)
            .isNotEqualTo(lasting.number);
        lasting.stream.unbind(binding);
      }
    }
  }
}
