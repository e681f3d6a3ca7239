package io.bowline.raft.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class NodeMetricsTest {
  @Test
  void databaseKeyWithoutACommandNameIsNotCounted() {
    RecordedMetrics recorded = new RecordedMetrics();

    RecordedMetrics.reportingTo(recorded)
        .setDatabaseGauges(Map.of("succeeded", 7L, "succeeded/book", 3L));

    assertThat(recorded.values).containsEntry("bowline.commands.succeeded.total", 3L);
  }
}
