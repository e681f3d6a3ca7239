package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import org.junit.jupiter.api.Test;

class ReplicationIdGeneratorTest {
  @Test
  void isExhaustedBeforeItOverflowsAndRestartsInTheNextTerm() throws Exception {
    ReplicationIdGenerator ids = new ReplicationIdGenerator();
    Field last = ReplicationIdGenerator.class.getDeclaredField("last");
    last.setAccessible(true);
    last.setInt(ids, Integer.MAX_VALUE - (1 << 20) - 10);

    while (!ids.isExhausted()) {
      assertThat(ids.next()).isPositive();
    }
    ids.onElected();

    assertThat(ids.next()).isEqualTo(1);
    ids.onElected();
    assertThat(ids.next()).isEqualTo(2);
  }
}
