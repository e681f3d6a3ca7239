package io.bowline.raft.examples.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Charts memory use and call outcomes for {@link Overload}. */
final class OverloadChart {
  private OverloadChart() {}

  static void save(Path directory, String slow, List<Sample> samples) throws IOException {
    if (samples.isEmpty()) {
      return;
    }
    String title = "a slow " + slow.toLowerCase(Locale.ROOT);
    new LineChart<>(title, "MiB", samples, Sample::seconds)
        .line("heap after a collection", Sample::heapMebibytes)
        .line("waiting bytes", Sample::waitingMebibytes)
        .save(directory, slow + "-memory");
    new LineChart<>(title, "calls/s", samples, Sample::seconds)
        .line("committed", Sample::committed)
        .line("refused", Sample::refused)
        .line("unknown", Sample::unknown)
        .save(directory, slow + "-calls");
  }
}
