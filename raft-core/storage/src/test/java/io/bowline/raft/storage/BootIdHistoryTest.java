package io.bowline.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity.Starts;
import org.junit.jupiter.api.Test;

class BootIdHistoryTest {
  @Test
  void retainsLast4096BootIds() {
    Starts starts = Starts.first(1);
    for (long nonce = 2; nonce <= 5_000; nonce++) {
      starts = starts.next(nonce);
    }
    assertThat(starts.current()).isEqualTo(new BootId(5_000, 5_000));
    assertThat(starts.nonces()).hasSize(Starts.KEPT);
    assertThat(starts.holds(new BootId(905, 905))).isTrue();
    assertThat(starts.holds(new BootId(904, 904))).isFalse();
    assertThat(starts.holds(new BootId(5_001, 5_001))).isFalse();
    assertThat(starts.holds(new BootId(4_000, 3_999))).isFalse();
    assertThat(starts.holds(new BootId(Long.MIN_VALUE, 1))).isFalse();
    assertThat(starts.holds(new BootId(Long.MAX_VALUE, 1))).isFalse();
  }
}
