package io.bowline.raft.spring;

import io.bowline.raft.client.RaftClient;
import java.util.Map;

/// Reports the health of a client without a node. A replaced group does not affect liveness,
/// because an automatic restart would also accept an empty group that was bootstrapped by mistake.
record ClientHealth(RaftClient<?, ?> client) implements HealthSource {
  @Override
  public boolean isServing() {
    return details().isEmpty();
  }

  @Override
  public Map<String, Object> details() {
    if (client.isGroupReplaced()) {
      return Map.of(
          "client",
          "refused with OtherFounding, because the group was restored, recovered or created again."
              + " Check its data, then restart this application");
    }
    return client
        .failure()
        .map(failure -> Map.<String, Object>of("client", "closed after " + failure))
        .orElse(Map.of());
  }
}
