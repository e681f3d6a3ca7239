package io.bowline.raft.benchmarks.overload;

import io.bowline.raft.benchmarks.measure.LineChart;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/// Charts memory use and call outcomes for [OverloadBenchmark].
final class OverloadChart {
  private OverloadChart() {}

  static void save(Path directory, String slow, List<OverloadSample> samples) throws IOException {
    if (samples.isEmpty()) {
      return;
    }
    String title = "a slow " + slow.toLowerCase(Locale.ROOT);
    new LineChart<>(title, "MiB", samples, OverloadSample::seconds)
        .line("heap after a collection", OverloadSample::heapMebibytes)
        .line("waiting bytes", OverloadSample::waitingMebibytes)
        .save(directory, slow + "-memory");
    new LineChart<>(title, "calls/s", samples, OverloadSample::seconds)
        .line("committed", OverloadSample::committed)
        .line("refused", OverloadSample::refused)
        .line("unknown", OverloadSample::unknown)
        .save(directory, slow + "-calls");
  }
}
