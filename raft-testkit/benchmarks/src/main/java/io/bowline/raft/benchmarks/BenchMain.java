package io.bowline.raft.benchmarks;

import io.bowline.raft.benchmarks.database.DatabaseBenchmark;
import io.bowline.raft.benchmarks.groups.MultiGroupBenchmark;
import io.bowline.raft.benchmarks.overload.OverloadBenchmark;
import io.bowline.raft.benchmarks.restart.LeaderKillBenchmark;
import io.bowline.raft.benchmarks.throughput.ReadModeBenchmark;
import io.bowline.raft.benchmarks.throughput.WatcherBenchmark;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// Starts a benchmark. Most run one process for each node, over loopback and real disks.
@Command(
    name = "bench",
    mixinStandardHelpOptions = true,
    subcommands = {
      LeaderKillBenchmark.class,
      DatabaseBenchmark.class,
      ReadModeBenchmark.class,
      WatcherBenchmark.class,
      MultiGroupBenchmark.class,
      OverloadBenchmark.class
    },
    description = "Measures a cluster of processes on this machine.")
final class BenchMain {
  public static void main(String[] args) {
    System.exit(new CommandLine(new BenchMain()).execute(args));
  }
}
