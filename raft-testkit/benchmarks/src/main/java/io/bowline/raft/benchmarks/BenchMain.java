package io.bowline.raft.benchmarks;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.cluster.ServerOptions;
import io.bowline.raft.benchmarks.database.DatabaseBenchmark;
import io.bowline.raft.benchmarks.endurance.EnduranceBenchmark;
import io.bowline.raft.benchmarks.endurance.LeaderStabilityBenchmark;
import io.bowline.raft.benchmarks.endurance.StoppedFollowerBenchmark;
import io.bowline.raft.benchmarks.groups.MultiGroupBenchmark;
import io.bowline.raft.benchmarks.hostile.HostileTrafficBenchmark;
import io.bowline.raft.benchmarks.load.WorkloadResult;
import io.bowline.raft.benchmarks.load.WorkloadRunner;
import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.benchmarks.measure.GcStats;
import io.bowline.raft.benchmarks.measure.ResourceCounts;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.benchmarks.overload.ClientFloodBenchmark;
import io.bowline.raft.benchmarks.overload.OverloadBenchmark;
import io.bowline.raft.benchmarks.restart.FailoverBenchmark;
import io.bowline.raft.benchmarks.restart.LeaderKillBenchmark;
import io.bowline.raft.benchmarks.restart.RecoveryBenchmark;
import io.bowline.raft.benchmarks.restart.RollingRestartBenchmark;
import io.bowline.raft.benchmarks.throughput.DiskBaseline;
import io.bowline.raft.benchmarks.throughput.GrpcBaseline;
import io.bowline.raft.benchmarks.throughput.ManyClientsBenchmark;
import io.bowline.raft.benchmarks.throughput.ReadModeBenchmark;
import io.bowline.raft.benchmarks.throughput.TlsBenchmark;
import io.bowline.raft.benchmarks.throughput.WatcherBenchmark;
import io.bowline.raft.fixtures.ProgressBars;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import me.tongfei.progressbar.ProgressBar;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The benchmark command. Measures a cluster with one process per node, over loopback and real
 * disks, and compares it with this machine's raw disk and gRPC throughput.
 */
@Command(
    name = "bench",
    subcommands = {
      RecoveryBenchmark.class,
      DatabaseBenchmark.class,
      OverloadBenchmark.class,
      EnduranceBenchmark.class,
      LeaderKillBenchmark.class,
      RollingRestartBenchmark.class,
      LeaderStabilityBenchmark.class,
      StoppedFollowerBenchmark.class,
      ReadModeBenchmark.class,
      WatcherBenchmark.class,
      ManyClientsBenchmark.class,
      TlsBenchmark.class,
      HostileTrafficBenchmark.class,
      ClientFloodBenchmark.class,
      MultiGroupBenchmark.class
    },
    description = "Measures a cluster of processes on this machine.")
final class BenchMain extends Benchmark {
  @Option(names = "--nodes", defaultValue = "3", description = "Number of servers.")
  int nodes;

  @Option(names = "--payloads", split = ",", defaultValue = "32,1024,16384")
  List<Integer> payloads = List.of();

  @Option(names = "--outstanding", split = ",", defaultValue = "1,64,1024")
  List<Integer> outstanding = List.of();

  @Option(
      names = "--seconds",
      defaultValue = "5",
      description = "Length of each measurement window.")
  double seconds;

  @Option(
      names = "--warmup",
      defaultValue = "3",
      description = "Warm-up seconds before each window.")
  double warmup;

  @Option(
      names = "--prewarm",
      defaultValue = "10",
      description =
          "Warm-up seconds for each new cluster, and the maximum seconds to wait for the JIT "
              + "compilers before each window.")
  double prewarm;

  @Option(
      names = "--failovers",
      defaultValue = "5",
      description = "Number of times to kill the leader.")
  int failovers;

  @Mixin ServerOptions servers = new ServerOptions();

  public static void main(String[] args) {
    System.exit(new CommandLine(new BenchMain()).execute(splitArguments(args)));
  }

  /**
   * Returns the command-line arguments. Maven passes the whole command line as one argument, so a
   * single argument is split at whitespace.
   */
  static String[] splitArguments(String... args) {
    return args.length == 1
        ? Stream.of(args[0].split("\\s", -1)).filter(word -> !word.isEmpty()).toArray(String[]::new)
        : args;
  }

  @Override
  protected int run() throws IOException {
    String fileSystem = SystemStats.fileSystem(directory);
    System.out.printf(
        "%s; Java %s, %d processors%n",
        fileSystem, Runtime.version(), Runtime.getRuntime().availableProcessors());
    List<WorkloadResult> measured = new ArrayList<>();
    List<WorkloadResult> rows;
    long forces = 0;
    FailoverBenchmark.Result gaps;
    try (ProgressBar bar = progress()) {
      for (int payload : payloads) {
        forces += measure(payload, measured, bar);
      }
      gaps = failOver(bar);
      rows = withLimits(measured, bar);
    }
    print(rows, gaps);
    Path results = directory.resolve("results.jsonl");
    write(results, fileSystem, rows, gaps);
    System.out.printf(
        Locale.ROOT, "%,d fdatasyncs by the servers; %s; %s%n", forces, fileSystem, results);
    return 0;
  }

  private static void print(List<WorkloadResult> rows, FailoverBenchmark.Result gaps) {
    System.out.println(WorkloadResult.HEADER);
    rows.forEach(row -> System.out.println(row.markdown()));
    System.out.println(GcStats.HEADER);
    rows.forEach(row -> System.out.println(row.gcStats().markdown(row.cell())));
    System.out.println(ResourceCounts.HEADER);
    for (WorkloadResult row : rows) {
      Cell cell = row.cell();
      System.out.println(row.counts().markdown(cell.name() + " x " + cell.outstanding()));
    }
    System.out.println(gaps.summary());
  }

  private static void write(
      Path results, String fileSystem, List<WorkloadResult> rows, FailoverBenchmark.Result gaps)
      throws IOException {
    List<String> lines = new ArrayList<>();
    rows.forEach(row -> lines.add(row.json().put("file_system", fileSystem).toString()));
    lines.add(gaps.json().toString());
    Files.write(results, lines);
  }

  /**
   * Measures every workload of one payload size on a new cluster. Returns the total fsync count.
   */
  private long measure(int payload, List<WorkloadResult> rows, ProgressBar bar) throws IOException {
    bar.setExtraMessage(payload + " B");
    try (BenchCluster cluster = servers.start(directory.resolve("cells"), nodes)) {
      WorkloadRunner meter = new WorkloadRunner(cluster, warmup, seconds, bar::stepBy);
      meter.prewarm(prewarm);
      for (int n : outstanding) {
        rows.add(meter.measure(new Cell(Cell.Op.WRITE, payload, n), prewarm));
      }
      if (payload == payloads.get(0)) {
        for (int n : outstanding) {
          rows.add(meter.measure(new Cell(Cell.Op.READ, 0, n), prewarm));
        }
      }
      return cluster.totalFsyncs();
    }
  }

  /**
   * Measures the throughput of the disk alone and of gRPC alone, and adds both to each result for
   * comparison. These baselines get the same warm-up as the cluster and are measured while no
   * cluster runs.
   */
  private List<WorkloadResult> withLimits(List<WorkloadResult> rows, ProgressBar bar)
      throws IOException {
    bar.setExtraMessage("limits");
    List<WorkloadResult> judged = new ArrayList<>();
    try (GrpcBaseline echo = new GrpcBaseline(directory.resolve("echo.log"))) {
      echo.prewarm(prewarm);
      for (WorkloadResult row : rows) {
        int bytes = Math.max(8, row.cell().payloadBytes());
        int n = row.cell().outstanding();
        judged.add(
            row.withBaselines(
                DiskBaseline.entriesPerSecond(directory, bytes, n, 1),
                echo.payloadsPerSecond(bytes, n, Math.min(2, seconds))));
      }
    }
    return judged;
  }

  private FailoverBenchmark.Result failOver(ProgressBar bar) throws IOException {
    if (failovers <= 0) {
      return new FailoverBenchmark.Result(List.of(), List.of(0L, 0L, 0L));
    }
    bar.setExtraMessage("fail-over");
    try (BenchCluster cluster = servers.start(directory.resolve("failover"), nodes)) {
      new WorkloadRunner(cluster, warmup, seconds, bar::stepBy).prewarm(prewarm);
      return new FailoverBenchmark(cluster).run(failovers);
    }
  }

  private ProgressBar progress() {
    int cells = (payloads.size() + 1) * outstanding.size();
    double total = cells * (warmup + seconds) + (payloads.size() + 1) * prewarm;
    return ProgressBars.builder("bench", (long) (total * 1000)).setUnit(" s", 1000).build();
  }
}
