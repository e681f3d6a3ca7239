package io.bowline.raft.examples.counter;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.ProgressBars;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.fixtures.ScratchDirectory;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import me.tongfei.progressbar.ProgressBar;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Counts words on a three-process cluster while killing the leader, corrupting a log and wiping a
/// disk, then checks the result against a local count.
@picocli.CommandLine.Command(
    name = "demo",
    description =
        "Counts the words of files on three nodes, kills the leader, corrupts a log and wipes a disk.")
final class Demo implements Callable<Integer> {
  private static final Path DEFAULT_DIRECTORY = Path.of("target", "demo");
  private static final int MEMBERS = 3;
  private static final long MAX_BYTES = 1 << 20;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final long POLL_NANOS = 20_000_000;
  private static final List<String> FAST_START_FLAGS =
      List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m");

  @Parameters(
      paramLabel = "FILE",
      arity = "0..*",
      description = "UTF-8 files to count (default: up to 1 MiB of this project's files).")
  List<Path> files = new ArrayList<>();

  @Option(
      names = "--directory",
      defaultValue = "target/demo",
      description = "Directory for data and logs. Must be new, empty or from an earlier demo.")
  Path directory = DEFAULT_DIRECTORY;

  @Override
  public Integer call() throws Exception {
    WordCorpus words =
        files.isEmpty()
            ? WordCorpus.read(WordCorpus.projectFiles(), MAX_BYTES)
            : WordCorpus.read(files, Long.MAX_VALUE);
    if (!prepareDirectory(directory)) {
      System.err.println(
          "--directory "
              + directory
              + " was not created by the demo: choose a new or empty directory");
      return 2;
    }
    try (ProcessCluster cluster = new ProcessCluster(directory, MEMBERS, Demo::command)) {
      System.out.printf(
          "%,d words in %d files; three members, data in %s%n",
          words.words().size(), words.files(), directory);
      cluster.startAll();
      cluster.awaitLeader(TIMEOUT);
      try (WordCountWorkload load = new WordCountWorkload(words.words(), cluster.addresses())) {
        return run(cluster, words, load);
      }
    }
  }

  /// Empties the directory and creates a marker file that identifies it as the demo's. Returns
  /// false, deleting nothing, if the directory holds files that may belong to someone else.
  static boolean prepareDirectory(Path directory) throws IOException {
    if (!ScratchDirectory.claim(directory, "demo", directory.equals(DEFAULT_DIRECTORY))) {
      return false;
    }
    ScratchDirectory.clear(directory);
    return true;
  }

  /// Builds the command line that runs `serve` in a child JVM. Every start uses the same.
  private static List<String> command(ProcessCluster cluster, int number) {
    String hosts =
        IntStream.range(0, cluster.size())
            .mapToObj(i -> cluster.name(i) + "=" + cluster.addresses().get(i))
            .collect(Collectors.joining(","));
    String data = "--data=" + cluster.data(number);
    List<String> arguments =
        List.of(
            "serve", "--child", "--nodes=" + hosts, "--hosts=" + hosts, data, cluster.name(number));
    return ProcessCluster.java(FAST_START_FLAGS, CounterMain.class.getName(), arguments);
  }

  private int run(ProcessCluster cluster, WordCorpus words, WordCountWorkload load)
      throws Exception {
    int killed;
    int follower;
    long killedNanos;
    String repair;
    String replacement;
    try (ProgressBar bar = ProgressBars.builder("words", words.words().size()).build()) {
      load.start();
      showProgressUntil(load, words.words().size() / 4, bar);
      takeSnapshots(cluster);
      showProgressUntil(load, words.words().size() / 3, bar);
      killed = cluster.awaitLeader(TIMEOUT);
      killedNanos = System.nanoTime();
      cluster.process(killed).kill();
      load.throttle();
      bar.setExtraMessage("killed leader " + cluster.name(killed));
      // Wait for the other nodes to elect a leader before restarting the killed one.
      int leader = cluster.awaitLeader(TIMEOUT);
      cluster.start(killed);
      follower =
          IntStream.range(0, MEMBERS)
              .filter(n -> n != killed && n != leader)
              .findFirst()
              .orElseThrow();
      bar.setExtraMessage(
          "restarted " + cluster.name(killed) + ", corrupted " + cluster.name(follower));
      repair = corruptAndAwaitRepair(cluster, follower);
      // The group needs its other two members while one is wiped.
      await(cluster, killed, "did not restart", Demo::serves);
      bar.setExtraMessage("wiped " + cluster.name(leader));
      replacement = wipeAndAwaitReplacement(cluster, leader);
      load.unthrottle();
      showProgressUntil(load, words.words().size(), bar);
    }
    Report nodeReport = awaitCaughtUp(cluster, killed);
    awaitCaughtUp(cluster, follower);
    Map<String, Long> counted = countsOf(cluster);
    print(load, killedNanos, cluster.name(killed), nodeReport);
    print("self-healing", "%s", repair);
    print("autopilot", "%s", replacement);
    return verifyCounts(words, counted, load);
  }

  /// Corrupts a running node's log, waits for the node to repair it, and describes the repair.
  private static String corruptAndAwaitRepair(ProcessCluster cluster, int node) throws IOException {
    Path segment = LogCorruptor.flipBit(cluster.data(node));
    long start = System.nanoTime();
    await(cluster, node, "did not repair " + segment, report -> report.number("repaired") > 0);
    long millis = ms(Duration.ofNanos(System.nanoTime() - start));
    return "flipped a bit in %s of follower %s; it repaired its log in %s ms"
        .formatted(segment.getFileName(), cluster.name(node), millis);
  }

  /// Restarts a node with an empty directory, and waits until autopilot has replaced its replica.
  private static String wipeAndAwaitReplacement(ProcessCluster cluster, int node)
      throws IOException {
    cluster.process(node).close();
    ProcessCluster.wipe(cluster.data(node));
    cluster.start(node);
    long start = System.nanoTime();
    await(cluster, node, "was not replaced", Demo::serves);
    long millis = ms(Duration.ofNanos(System.nanoTime() - start));
    return "wiped %s; it was a voter again in %s ms".formatted(cluster.name(node), millis);
  }

  /// Returns the node's first report that meets the condition.
  private static Report await(
      ProcessCluster cluster, int node, String failure, Predicate<Report> condition)
      throws IOException {
    for (long end = System.nanoTime() + TIMEOUT.toNanos(); System.nanoTime() - end < 0; ) {
      Optional<Report> report = cluster.report(node).filter(condition);
      if (report.isPresent()) {
        return report.get();
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
    throw new IOException(cluster.name(node) + " " + failure + ": see " + cluster.log(node));
  }

  /// Requests snapshots under load, because the log is too short to trigger them automatically.
  private static void takeSnapshots(ProcessCluster cluster) throws IOException {
    for (int number = 0; number < MEMBERS; number++) {
      String answer = cluster.process(number).ask("snapshot", TIMEOUT).orElse("no answer");
      if (!answer.startsWith("Taken")) {
        throw new IOException(cluster.name(number) + " failed to take a snapshot: " + answer);
      }
    }
  }

  private static void showProgressUntil(WordCountWorkload load, int until, ProgressBar bar) {
    while (load.completed() < until) {
      bar.stepTo(load.completed());
      LockSupport.parkNanos(POLL_NANOS);
    }
    bar.stepTo(load.completed());
  }

  /// Waits until the node has the same applied index and counters as the leader.
  private static Report awaitCaughtUp(ProcessCluster cluster, int node) throws IOException {
    Predicate<Report> matchesLeader =
        own ->
            cluster
                .report(cluster.awaitLeader(TIMEOUT))
                .filter(led -> sameState(led, own))
                .isPresent();
    return await(
        cluster, node, "did not catch up", matchesLeader.and(own -> own.number("snapshot") > 0));
  }

  private static boolean serves(Report report) {
    return report.text("serves").equals("true");
  }

  private static boolean sameState(Report a, Report b) {
    return a.number("applied") == b.number("applied")
        && a.number("applied") == a.number("commit")
        && a.text("fingerprint").equals(b.text("fingerprint"));
  }

  private static Map<String, Long> countsOf(ProcessCluster cluster) throws Exception {
    try (RaftClient<Command, List<Count>> client = ClientCommands.client(cluster.addresses())) {
      Outcome<List<Count>> outcome = client.queryAndWait(new Command("", Long.MAX_VALUE));
      if (outcome instanceof Outcome.Committed<List<Count>> all) {
        Map<String, Long> counts = new HashMap<>();
        all.reply().forEach(count -> counts.put(count.name(), count.value()));
        return counts;
      }
      throw new IOException("cannot read the counters: " + outcome);
    }
  }

  private static void print(
      WordCountWorkload load, long killedNanos, String killed, Report nodeReport) {
    print("acknowledged", "%,d", load.acknowledged());
    print("retried", "%,d", load.retried());
    print("fail-over gap", "%d ms, after kill -9 of %s", ms(load.gapAfter(killedNanos)), killed);
    print("throughput", "%,.0f/s, four clients, up to 256 in flight each", load.perSecond());
    print("latency", "p50 %d ms, p99 %d ms", ms(load.latency(0.5)), ms(load.latency(0.99)));
    print(
        killed,
        "restarted from its snapshot at entry %,d, and caught up with the leader at entry %,d",
        nodeReport.number("snapshot"),
        nodeReport.number("applied"));
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation would add a dependency
  private static void print(String name, String format, Object... values) {
    System.out.printf("%-14s %s%n", name, String.format(Locale.ROOT, format, values));
  }

  private static long ms(Duration duration) {
    return duration.toMillis();
  }

  private static int verifyCounts(
      WordCorpus words, Map<String, Long> counted, WordCountWorkload load) {
    Map<String, Long> expected = words.counts();
    String top =
        counted.entrySet().stream()
            .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
            .limit(5)
            .map(e -> String.format(Locale.ROOT, "\"%s\" %,d", e.getKey(), e.getValue()))
            .collect(Collectors.joining(", "));
    print("most frequent", "%s", top);
    if (counted.equals(expected) && load.acknowledged() == words.words().size()) {
      System.out.printf("all %,d counters agree with a local count%n", counted.size());
      return 0;
    }
    Map<String, Long> all = new HashMap<>(expected);
    all.putAll(counted);
    all.keySet().stream()
        .filter(word -> !expected.getOrDefault(word, 0L).equals(counted.getOrDefault(word, 0L)))
        .limit(20)
        .forEach(word ->
            System.out.printf(
                "WRONG: the count of %s is %s, expected %s%n",
                word, counted.get(word), expected.get(word)));
    System.out.printf(
        "WRONG: %,d of %,d increments acknowledged; last error: %s%n",
        load.acknowledged(), words.words().size(), load.lastError());
    return 1;
  }
}
