package io.bowline.raft.storage.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class MinTermTest {
  @Test
  void defaultCountsTheSecondsSince2026() {
    assertThat(MinTerm.at(Instant.parse("2026-01-02T00:00:01Z"))).isEqualTo(86_401);
    assertThat(MinTerm.at(Instant.EPOCH)).isZero();
  }

  @Test
  void clockThatIsDecadesAheadIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> MinTerm.at(Instant.parse("2061-01-01T00:00:00Z")))
        .withMessageContaining("correct it, or give --min-term");
  }
}
