package io.bowline.raft.runtime.handshake;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import java.lang.reflect.Proxy;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeerWarningFilterTest {
  private static final NodeId PEER = NodeId.of("n2");
  private static final GroupLink LINK =
      (GroupLink)
          Proxy.newProxyInstance(
              GroupLink.class.getClassLoader(),
              new Class<?>[] {GroupLink.class},
              (_, method, _) -> method.getName().equals("hashCode") ? (Object) 1 : PEER);

  private long seconds;
  private final PeerWarningFilter filter =
      new PeerWarningFilter(() -> TimeUnit.SECONDS.toNanos(seconds));

  private boolean warnsAt(long second) {
    seconds = second;
    return filter.onRefused(LINK);
  }

  @Test
  void warnsOnceRefusalsHaveLastedThirtySeconds() {
    assertThat(warnsAt(0)).isFalse();
    assertThat(warnsAt(29)).isFalse();
    assertThat(warnsAt(30)).isTrue();
    assertThat(warnsAt(60)).as("after a pause").isFalse();
  }

  @Test
  void refusalsCountOnlyAfterThePeerHasStoppedRebuilding() {
    for (int second = 0; second <= 100; second += 2) {
      filter.onRebuilding(PEER);
      assertThat(warnsAt(second)).isFalse();
    }
    assertThat(warnsAt(120)).isFalse();
    assertThat(warnsAt(130)).isTrue();
  }
}
