package io.bowline.raft.logging;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CorruptFileException;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests walks over the causes of an exception.
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CauseChainTest {
  private final IOException inner = new IOException("inner");
  private final IOException middle = new IOException("middle", inner);
  private final RuntimeException outer = new RuntimeException(middle);

  @Test
  void walksFromTheOutermostException() {
    assertThat(CauseChain.of(outer)).containsExactly(outer, middle, inner);
    assertThat(CauseChain.find(outer, IOException.class)).isSameAs(middle);
    assertThat(CauseChain.contains(outer, RuntimeException.class)).isTrue();
    assertThat(CauseChain.of(null)).isEmpty();
  }

  @Test
  void walkOverACycleEnds() {
    inner.initCause(outer);

    assertThat(CauseChain.of(outer)).startsWith(outer, middle, inner);
    assertThat(CauseChain.contains(outer, Error.class)).isFalse();
    assertThat(CorruptFileException.caused(outer)).isFalse();
  }
}
