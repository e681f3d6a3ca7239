package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.SimulatedCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/// Tests the counter of docs/guide/plain-raft.md, whose commands `PlainRaftPageTest` runs.
class CounterTest {
  @Test
  void snapshotRestoresTheTotal() throws Exception {
    Counter counter = new Counter();
    counter.restore(total(1L << 40));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    try (StateSnapshot snapshot = counter.snapshot()) {
      snapshot.writeTo(bytes);
    }
    counter.restore(total(7));
    counter.restore(new ByteArrayInputStream(bytes.toByteArray()));

    assertThat(counter.query(0L)).isEqualTo(1L << 40);
  }

  /// The sample of docs/guide/testing-reference.md.
  @Test
  void listOfCallsRepeatsInAScript() {
    var counter = SimulatedCluster.of(1).serve(Counter::new, Codec.int64(), Codec.int64());
    counter.write(2L);
    assertEquals(5, counter.write(3L));
  }

  private static InputStream total(long value) {
    return new ByteArrayInputStream(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }
}
