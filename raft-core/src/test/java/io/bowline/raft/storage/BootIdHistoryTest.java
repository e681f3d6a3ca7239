package io.bowline.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.Identity.Starts;
import org.junit.jupiter.api.Test;

class BootIdHistoryTest {
  @Test
  void retainsLast4096BootIds() {
    Starts starts = Starts.first(1);
    for (long nonce = 2; nonce <= 5_000; nonce++) {
      starts = starts.next(nonce);
    }
    assertThat(starts.current()).isEqualTo(new StartPair(5_000, 5_000));
    assertThat(starts.nonces()).hasSize(Starts.KEPT);
    assertThat(starts.holds(new StartPair(905, 905))).isTrue();
    assertThat(starts.holds(new StartPair(904, 904))).isFalse();
    assertThat(starts.holds(new StartPair(5_001, 5_001))).isFalse();
    assertThat(starts.holds(new StartPair(4_000, 3_999))).isFalse();
    assertThat(starts.holds(new StartPair(Long.MIN_VALUE, 1))).isFalse();
    assertThat(starts.holds(new StartPair(Long.MAX_VALUE, 1))).isFalse();
  }
}
