package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Counts fdatasync system calls with strace, independently of Bowline's own metrics.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("slow")
@Isolated
class FdatasyncCountTest {
  private static final int CALLS = 200;

  @Test
  void eachSequentialWriteCausesAtLeastTwoFdatasyncs() throws Exception {
    assumeTrue(Strace.isInstalled(), "needs strace");
    try (ChaosCluster cluster = new ChaosCluster("strace", "real");
        IncrementWorkload load =
            new IncrementWorkload(
                cluster.nodes.addresses(), ChaosCluster.TIMEOUT, new CounterHistory())) {
      List<Strace> tracers = new ArrayList<>();
      List<Path> counts = new ArrayList<>();
      for (int node = 0; node < cluster.nodes.size(); node++) {
        Path count = cluster.nodes.log(node).resolveSibling("strace." + node);
        counts.add(count);
        tracers.add(
            new Strace(cluster.nodes.process(node).pid(), count, "-c", "--trace=fdatasync"));
      }

      load.start(1);
      load.awaitAcks(CALLS);
      load.stop();
      int calls = load.acks.count();
      for (Strace tracer : tracers) {
        tracer.detach();
      }

      long syncs = 0;
      for (Path count : counts) {
        syncs += fdatasyncs(count);
      }
      System.out.println(calls + " calls at 1 outstanding, " + syncs + " fdatasyncs on all nodes");
      assertThat(syncs).isGreaterThanOrEqualTo(2L * calls);
    }
  }

  /// Reads the number of fdatasync calls from an strace summary.
  private static long fdatasyncs(Path count) throws IOException {
    for (String line : Files.readAllLines(count)) {
      List<String> columns = List.of(line.trim().split(" +", -1));
      if (columns.getLast().equals("fdatasync")) {
        return Long.parseLong(columns.get(3));
      }
    }
    return 0;
  }
}
