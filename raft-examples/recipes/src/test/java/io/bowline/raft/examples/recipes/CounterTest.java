package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Tests the counter of docs/guide/plain-raft.md, whose commands {@code PlainRaftPageTest} runs. */
class CounterTest {
  @SimTest(seeds = 2, seconds = 3)
  void survivesFaults(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Counter::new, Codec.int64(), Codec.int64())
            .asking(random -> random.nextLong(1, 10))
            .querying(random -> 0L)
            .explainedBy(0L, Long::sum, (total, request) -> total));
  }

  @Test
  void snapshotRestoresTheTotalAtTheTimeItWasTaken() throws Exception {
    Counter counter = new Counter();
    counter.restore(total(1L << 40));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    try (StateSnapshot snapshot = counter.snapshot()) {
      counter.restore(total(7));
      snapshot.writeTo(bytes);
    }
    counter.restore(new ByteArrayInputStream(bytes.toByteArray()));

    assertThat(counter.query(0L)).isEqualTo(1L << 40);
  }

  private static InputStream total(long value) {
    return new ByteArrayInputStream(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }
}
