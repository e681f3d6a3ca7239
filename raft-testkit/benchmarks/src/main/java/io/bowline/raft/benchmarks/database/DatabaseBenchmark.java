package io.bowline.raft.benchmarks.database;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.load.OpenLoopLoadGenerator;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.DisasterSteps;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.ProgressBars;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.directory.Restoration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// Checks that compaction, disk use, heap and write latency do not grow with a state in RocksDB,
/// and that a large state can be transferred, backed up and recovered.
///
/// A compaction's cost is all that the leader writes to disk from one compaction to the next,
/// except its Raft log. The median of three includes the database's flush, but not its occasional
/// compactions, which depend on the workload and would also occur without Raft.
@Command(name = "database", description = "Measures a small and a large state in RocksDB.")
public final class DatabaseBenchmark extends Benchmark {
  private static final int MEASURED_COMPACTIONS = 3;
  private static final int NEW_MEMBER = 3;
  private static final int OUTSTANDING_LOADS = 8;
  private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(30);
  private static final long PROGRESS_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long SAMPLE_NANOS = Duration.ofSeconds(5).toNanos();

  @Option(names = "--small", defaultValue = "200", description = "The small state, in MB.")
  int small;

  @Option(names = "--large", defaultValue = "2000", description = "The large state, in MB.")
  int large;

  @Option(names = "--rate", defaultValue = "200", description = "Writes per second.")
  int rate;

  @Option(
      names = "--seconds",
      defaultValue = "10",
      description = "Length of the warm-up, and of each latency window.")
  double seconds;

  @Option(
      names = "--jvm",
      split = " ",
      defaultValue = "-Xms1g -Xmx1g -Xmn128m -XX:TieredStopAtLevel=1",
      description = "JVM flags for the servers. Only C1 runs by default, to limit JIT noise.")
  List<String> jvm = List.of();

  private final PerformanceTargetChecker targets = new PerformanceTargetChecker();

  /// The figures of one cluster. Sizes are in bytes, and latencies in nanoseconds.
  private static final class Result {
    long compaction;
    long snapshots;
    long database;
    long heap;
    long transferHeap;
    long p99;
    long scanP99;
  }

  @Override
  protected int run() throws Exception {
    if (small < 1 || large < small || rate < 1 || seconds <= 0) {
      throw new ParameterException(
          spec.commandLine(), "give 1 <= --small <= --large, and a positive --rate and --seconds");
    }
    System.out.println(SystemStats.fileSystem(directory));
    Result full = measure("full", small, 2);
    Result base = measure("small", small, 3);
    Result big = measure("large", large, 3);

    System.out.printf(
        "| | %d MB, full snapshots | %d MB | %d MB |%n|---|--:|--:|--:|%n", small, small, large);
    List<Result> all = List.of(full, base, big);
    printRow("Written for one compaction, MB", all, result -> result.compaction);
    printRow("Snapshot files in steady state, MB", all, result -> result.snapshots);
    printRow("Database, MB", all, result -> result.database);
    printRow("Live heap, MB", all, result -> result.heap);
    printRow("Live heap during a transfer, MB", all, result -> result.transferHeap);
    printRow("p99 of a write, ms", all, result -> result.p99);
    printRow("p99 of a write during full scans, ms", all, result -> result.scanP99);
    targets.atMost("compaction, large / small", (double) big.compaction / base.compaction, 1.5);
    targets.atMost(
        "snapshot files, % of the small state", 100.0 * base.snapshots / base.database, 1);
    targets.atMost("snapshot files, % of the large state", 100.0 * big.snapshots / big.database, 1);
    targets.atMost("live heap, large / small", (double) big.heap / base.heap, 1.5);
    targets.atMost(
        "live heap in a transfer, large / small",
        (double) big.transferHeap / base.transferHeap,
        1.5);
    targets.atMost("p99 with / without scans, small", (double) base.scanP99 / base.p99, 3);
    targets.atMost("p99 with / without scans, large", (double) big.scanP99 / big.p99, 3);
    return targets.exitCode();
  }

  private static void printRow(String name, List<Result> all, Function<Result, Long> figure) {
    System.out.println(
        all.stream()
            .map(result -> String.format(Locale.ROOT, "%,.3f", figure.apply(result) / 1e6))
            .collect(Collectors.joining(" | ", "| " + name + " | ", " |")));
  }

  private Result measure(String name, int megabytes, int featureLevel) throws Exception {
    System.out.printf("== %d MB at feature level %d%n", megabytes, featureLevel);
    Path root = directory.resolve(name);
    List<String> flags =
        Stream.concat(jvm.stream(), Stream.of("-D" + DatabaseNode.LEVEL + "=" + featureLevel))
            .toList();
    Result result = new Result();
    try (BenchCluster cluster = new BenchCluster(root, 3, flags, false, DatabaseNode.class)) {
      fill(cluster, megabytes);
      int leader = cluster.leader();
      measureCompaction(cluster, leader, featureLevel < 3, result);
      try (OpenLoopLoadGenerator load = new OpenLoopLoadGenerator(cluster, false)) {
        load.start(rate, seconds);
        measureLatency(cluster, load, megabytes, result);
        result.heap = ask(cluster.nodes, leader, "memory").number("live");
        addMember(cluster, root, megabytes, result);
        if (name.equals("large")) {
          deleteDatabase(cluster, (cluster.leader() + 1) % 3);
        }
        load.stopAndVerify(targets);
      }
      if (name.equals("large")) {
        restoreAndRecover(cluster, root, (leader + 2) % 3);
      }
    }
    try (Stream<Path> files = Files.list(root)) {
      for (Path data : files.filter(Files::isDirectory).toList()) {
        ProcessCluster.wipe(data); // keeps the logs
      }
    }
    return result;
  }

  private static void fill(BenchCluster cluster, int megabytes) throws Exception {
    try (ProgressBar bar = ProgressBars.builder("load, MB", megabytes).build()) {
      Deque<CompletableFuture<Outcome<Long>>> pending = new ArrayDeque<>();
      for (int done = 0; done < megabytes; done++) {
        while (pending.size() < OUTSTANDING_LOADS && done + pending.size() < megabytes) {
          pending.add(cluster.client.submit(Rows.load((long) done + pending.size())));
        }
        pending.remove().join().orElseThrow();
        bar.step();
      }
    }
    for (int number = 0; number < cluster.nodes.size(); number++) {
      cluster.awaitCaughtUp(number);
    }
  }

  private static void measureCompaction(
      BenchCluster cluster, int leader, boolean onRequest, Result result) throws IOException {
    ProcessCluster nodes = cluster.nodes;
    long before = 0;
    List<Long> costs = new ArrayList<>();
    // The first cycle also flushes the end of the load, so it is not measured.
    for (int cycle = 0; cycle <= MEASURED_COMPACTIONS; cycle++) {
      Report start = ask(nodes, leader, "status");
      long enoughLog = start.number("logBytes") + 2 * DatabaseNode.COMPACTION_BYTES;
      ClosedLoop writes = new ClosedLoop(cluster.client, 4096);
      writes.start(16);
      await(
          "compaction",
          nodes,
          leader,
          now ->
              onRequest
                  ? now.number("logBytes") > enoughLog
                  : now.number("compactions") > start.number("compactions"));
      writes.drain((double) ANSWER_TIMEOUT.toSeconds());
      if (onRequest) {
        runJob(nodes, leader, "snapshot");
      }
      long written =
          settledWrittenBytes(nodes.process(leader).pid())
              - ask(nodes, leader, "status").number("logBytes");
      if (cycle > 0) {
        costs.add(written - before);
      }
      before = written;
    }
    result.compaction = (long) PerformanceTargetChecker.median(costs);
    result.snapshots = SystemStats.bytes(nodes.data(leader).resolve("snapshots").toFile());
    result.database = SystemStats.bytes(DatabaseNode.database(nodes.data(leader)).toFile());
  }

  /// Waits for the process to stop writing, so that background work counts for its own cycle.
  private static long settledWrittenBytes(long pid) throws IOException {
    long earlier;
    long now = SystemStats.writtenBytes(pid);
    do {
      earlier = now;
      Sleeper.seconds(0.3);
      now = SystemStats.writtenBytes(pid);
    } while (now != earlier);
    return now;
  }

  private void measureLatency(
      BenchCluster cluster, OpenLoopLoadGenerator load, int megabytes, Result result)
      throws Exception {
    try (GrpcClientTransport transport = cluster.transport();
        RaftClient<byte[], Long> reader =
            cluster.clientBuilder().transport(transport).timeout(ANSWER_TIMEOUT).open()) {
      load.takeLatencies();
      Sleeper.seconds(seconds);
      result.p99 = load.takeLatencies().getValueAtPercentile(99);
      long start = System.nanoTime();
      int scans = 0;
      long rows;
      do {
        rows = reader.readAndWait(Rows.SCAN, "").orElseThrow();
        scans++;
      } while (rows == rowsIn(megabytes) && System.nanoTime() - start < seconds * 1e9);
      long millis = (System.nanoTime() - start) / scans / 1_000_000;
      load.awaitBacklog();
      result.scanP99 = load.takeLatencies().getValueAtPercentile(99);
      targets.check(
          rows == rowsIn(megabytes), "a scan reads " + rows + " rows in " + millis + " ms");
    }
  }

  private static long rowsIn(int megabytes) {
    return (long) megabytes * Rows.ROWS_PER_MEGABYTE;
  }

  private void addMember(BenchCluster cluster, Path root, int megabytes, Result result)
      throws IOException {
    List<String> addresses = new ArrayList<>(cluster.nodes.addresses());
    addresses.add("127.0.0.1:" + Ports.free(1).getFirst());
    int leader = cluster.leader();
    try (ProcessCluster spare = startAlone(root, addresses, NEW_MEMBER, "join")) {
      ask(spare, NEW_MEMBER, "status"); // answers after the node has opened
      long start = System.nanoTime();
      ask(cluster.nodes, leader, "add " + addresses.get(NEW_MEMBER));
      // Each sample forces a full collection, so sample rarely, but in every phase.
      long nextSample = start;
      String sampledPhase = "";
      boolean finished;
      do {
        Sleeper.seconds(0.05);
        Report adding = ask(cluster.nodes, leader, "status");
        String work = adding.text("work") + " " + ask(spare, NEW_MEMBER, "status").text("work");
        String phase = work.replaceAll("\\d", "");
        boolean isDue = !phase.equals(sampledPhase) || System.nanoTime() - nextSample > 0;
        finished = isFinished(adding, cluster.nodes, leader);
        if (finished ? result.transferHeap == 0 : !work.isBlank() && isDue) {
          sampledPhase = phase;
          System.err.println("add: " + work.strip());
          long sender = ask(cluster.nodes, leader, "memory").number("live");
          long receiver = ask(spare, NEW_MEMBER, "memory").number("live");
          result.transferHeap = Math.max(result.transferHeap, Math.max(sender, receiver));
          nextSample = System.nanoTime() + SAMPLE_NANOS;
        }
      } while (!finished);
      checkJoined("a new member", cluster, spare, NEW_MEMBER, megabytes, start);
      runJob(cluster.nodes, leader, "remove");
    }
    ProcessCluster.wipe(root.resolve("n4"));
    ProcessCluster.wipe(DatabaseNode.database(root.resolve("n4")));
  }

  private void deleteDatabase(BenchCluster cluster, int number) throws IOException {
    cluster.nodes.process(number).kill();
    ProcessCluster.wipe(DatabaseNode.database(cluster.nodes.data(number)));
    long start = System.nanoTime();
    cluster.nodes.start(number);
    checkJoined("a member without its database", cluster, cluster.nodes, number, large, start);
  }

  private void checkJoined(
      String member,
      BenchCluster cluster,
      ProcessCluster nodes,
      int number,
      int megabytes,
      long start)
      throws IOException {
    long applied = ask(cluster.nodes, cluster.leader(), "status").number("applied");
    await("catch up", nodes, number, now -> now.number("applied") >= applied);
    long took = Duration.ofNanos(System.nanoTime() - start).toSeconds();
    Report joined = runJob(nodes, number, "verify");
    targets.check(
        joined.number("transfers") == 1 && joined.number("rows") == rowsIn(megabytes),
        "%s joins in %d s with %s transfer and %s intact rows"
            .formatted(member, took, joined.text("transfers"), joined.text("rows")));
  }

  private void restoreAndRecover(BenchCluster cluster, Path root, int survivor) throws Exception {
    ProcessCluster nodes = cluster.nodes;
    long writes = cluster.client.queryAndWait(new byte[0]).orElseThrow();
    Path backup = Files.createDirectory(root.resolve("backup")).resolve("file").toAbsolutePath();
    runJob(nodes, cluster.leader(), "backup " + backup);
    cluster.awaitCaughtUp(survivor);
    nodes.killAll();

    Path data = nodes.data(survivor);
    DisasterSteps.recoverAlone(
        data, DatabaseNode.database(data).toString(), DisasterSteps.rocksDbReader());
    checkSoleVoter("a recovered survivor", root, nodes.addresses(), survivor, writes);

    Path restored = root.resolve("restored");
    var target =
        new Restoration.Wish(
            ClusterId.of(BenchNode.CLUSTER),
            BenchNode.GROUP,
            DatabaseNode.id(0),
            nodes.addresses().getFirst(),
            GroupSettings.defaults());
    try (InputStream in = ProgressBar.wrap(Files.newInputStream(backup), restoreBar(backup))) {
      Restoration.restore(in, new FileDisk(), restored.resolve("n1"), target, new SecureRandom());
    }
    checkSoleVoter("a restored backup", restored, nodes.addresses(), 0, writes);
  }

  private static ProgressBarBuilder restoreBar(Path backup) throws IOException {
    return ProgressBars.builder("restore", Files.size(backup));
  }

  private void checkSoleVoter(
      String name, Path root, List<String> addresses, int number, long writes) throws IOException {
    try (ProcessCluster alone = startAlone(root, addresses, number, "resume")) {
      await(name, alone, number, now -> now.isLeader() && now.number("unapplied") == 0);
      Report kept = runJob(alone, number, "verify");
      targets.check(
          kept.number("rows") == rowsIn(large) && kept.number("writes") == writes,
          "%s keeps %s of %d rows and %s of %d writes"
              .formatted(name, kept.text("rows"), rowsIn(large), kept.text("writes"), writes));
    }
  }

  private ProcessCluster startAlone(Path root, List<String> addresses, int number, String how)
      throws IOException {
    ProcessCluster alone =
        new ProcessCluster(
            root,
            addresses,
            (nodes, n) ->
                BenchCluster.command(nodes, n, jvm, DatabaseNode.class, List.of("start=" + how)));
    alone.start(number);
    return alone;
  }

  private static Report runJob(ProcessCluster nodes, int number, String job) throws IOException {
    ask(nodes, number, job);
    Report end = await(job, nodes, number, now -> !now.text("job").equals("running"));
    isFinished(end, nodes, number);
    return end;
  }

  /// Returns whether the node's job has succeeded, and throws if it has failed.
  private static boolean isFinished(Report status, ProcessCluster nodes, int number)
      throws IOException {
    if (status.text("job").equals("failed")) {
      throw new IOException("a step failed: see " + nodes.log(number));
    }
    return status.text("job").equals("done");
  }

  /// Polls a node's status until it meets the condition, and shows its snapshot work meanwhile.
  private static Report await(String step, ProcessCluster nodes, int number, Predicate<Report> done)
      throws IOException {
    long start = System.nanoTime();
    long shown = start;
    while (System.nanoTime() - start < STEP_TIMEOUT.toNanos()) {
      Report status = ask(nodes, number, "status");
      if (done.test(status)) {
        return status;
      }
      if (System.nanoTime() - shown > PROGRESS_NANOS) {
        shown = System.nanoTime();
        System.err.println(
            step + ": applied " + status.text("applied") + " " + status.text("work"));
      }
      Sleeper.seconds(0.05);
    }
    throw new IOException(step + " timed out: see " + nodes.log(number));
  }

  private static Report ask(ProcessCluster nodes, int number, String question) throws IOException {
    return nodes
        .process(number)
        .ask(question, ANSWER_TIMEOUT)
        .map(Report::parse)
        .orElseThrow(() -> new IOException("a server did not answer: see " + nodes.log(number)));
  }
}
