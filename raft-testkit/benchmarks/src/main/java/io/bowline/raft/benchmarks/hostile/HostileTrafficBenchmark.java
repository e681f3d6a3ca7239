package io.bowline.raft.benchmarks.hostile;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.load.OpenLoopLoadGenerator;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Measures the effect of each [Attack] on the leader and on legitimate clients.
///
/// The servers share one CPU. The clients share another with the attacker process, which has the
/// lowest priority and busy-waits between attacks to keep the CPU load comparable.
///
/// An attack can raise latency briefly just because it triggers server code that the JIT has not
/// compiled yet. So if the clients' p99 latency misses its target, the attack is extended to a
/// minute, or less in a short run, and judged by all writes of that time.
@Command(
    name = "strangers",
    description =
        "Measures how hostile traffic affects a local cluster and its legitimate clients.")
public final class HostileTrafficBenchmark extends Benchmark {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /// JVM flags for the servers. JIT compiler threads get low priority, because each new attack
  /// triggers seconds of compilation that would otherwise delay client requests.
  private static final List<String> SERVER_FLAGS =
      List.of(
          "-Xms256m",
          "-Xmx256m",
          "-XX:NativeMemoryTracking=summary",
          "-XX:ThreadPriorityPolicy=1",
          "-XX:CompilerThreadPriority=19",
          "-XX:+DisplayVMOutputToStderr");

  private static final double MAX_P99_RATIO = 2;
  private static final double LONG_SECONDS = 60;
  private static final int MAX_EXTENSION_FACTOR = 7;
  private static final int MAX_EXTRA_LOG_LINES = 30;
  private static final int MAX_EXTRA_DESCRIPTORS = 256;
  private static final int MAX_EXTRA_MIB = 160;
  private static final String HEADER =
      "| attack | connections | handshakes | descriptors | memory MiB | leader CPU "
          + "| baseline p99 ms | attack p99 ms | ratio | new client ms | log lines "
          + "|\n|---|---|---|---|---|---|---|---|---|---|---|";

  /// The leader's resource use and the legitimate clients' latencies over one interval.
  private record Window(
      Histogram latencies,
      double cpu,
      int descriptors,
      double mebibytes,
      long lines,
      double newClientMillis) {
    double p99() {
      return latencies.getValueAtPercentile(99) / 1e6;
    }

    /// Merges in the latencies and peak descriptor count of an earlier window.
    Window with(Window earlier) {
      Histogram all = latencies.copy();
      all.add(earlier.latencies);
      return new Window(
          all, cpu, Math.max(descriptors, earlier.descriptors), mebibytes, lines, newClientMillis);
    }
  }

  @Option(names = "--rate", defaultValue = "1000", description = "Legitimate writes per second.")
  int rate;

  @Option(
      names = "--seconds",
      defaultValue = "8",
      description = "Duration of each attack and of the baseline before it.")
  double seconds;

  /// The default warm-up is long because the servers' JIT compiler threads run at low priority.
  /// They need more than 45 s.
  @Option(
      names = "--prewarm",
      defaultValue = "150",
      description = "Warm-up seconds for each cluster.")
  double prewarm;

  @Option(
      names = "--attacks",
      split = ",",
      description = "Attacks to run: ${COMPLETION-CANDIDATES}.",
      showDefaultValue = CommandLine.Help.Visibility.NEVER)
  List<Attack> attacks = List.of(Attack.values());

  private final PerformanceTargetChecker bounds = new PerformanceTargetChecker();
  private final List<String> rows = new ArrayList<>();
  private int addresses;

  @Override
  protected int run() throws IOException, InterruptedException {
    for (boolean withTls : new boolean[] {true, false}) {
      List<Attack> applicable =
          attacks.stream()
              .filter(attack -> (attack != Attack.TLS_TO_PLAINTEXT) == withTls)
              .toList();
      if (!applicable.isEmpty()) {
        NodeProcess.pin(ProcessHandle.current().pid(), "0-1");
        try (BenchCluster cluster =
            new BenchCluster(
                directory.resolve(withTls ? "tls" : "plain"), 3, SERVER_FLAGS, withTls)) {
          runAttacks(cluster, applicable);
        }
      }
    }
    System.out.println(HEADER);
    rows.forEach(System.out::println);
    return bounds.exitCode();
  }

  private void runAttacks(BenchCluster cluster, List<Attack> applicable)
      throws IOException, InterruptedException {
    ClosedLoop writes = new ClosedLoop(cluster.client, 32);
    writes.start(256);
    Sleeper.seconds(prewarm / 3);
    writes.drain(15);
    try (OpenLoopLoadGenerator honest = new OpenLoopLoadGenerator(cluster, false);
        NodeProcess attacker = attacker(cluster)) {
      honest.start(rate, 1);
      for (long end = System.nanoTime() + (long) (prewarm * 2e9 / 3); System.nanoTime() < end; ) {
        newClientMillis(cluster); // Warm up the handshake code.
      }
      cluster.pinToSeparateCpus();
      long term = cluster.term();
      for (Attack attack : applicable) {
        runAttack(cluster, honest, attacker, attack);
      }
      if (cluster.authority != null) {
        Window baseline = measureWindow(cluster, honest, seconds);
        BenchCluster.issueCertificates(cluster.authority, 3);
        row(
            "new certificates for nodes and clients",
            new Report(Map.of()),
            baseline,
            measureWindow(cluster, honest, seconds),
            "");
        bounds.check(
            presentsCurrentCertificate(cluster, cluster.authority),
            "the leader presents its new certificate");
      }
      bounds.atMost("term changes", (double) (cluster.term() - term), 0);
      honest.stopAndVerify(bounds);
    }
  }

  private static boolean presentsCurrentCertificate(BenchCluster cluster, OpenSslCa authority)
      throws IOException {
    int leader = cluster.leader();
    String address = cluster.nodes.addresses().get(leader);
    try (RawHttp2Connection line =
        new RawHttp2Connection(
            "127.0.0.1",
            new InetSocketAddress(
                InetAddress.getLoopbackAddress(),
                Integer.parseInt(address.replaceAll(".*:", ""))))) {
      byte[] shown =
          line.tls(RawHttp2Connection.context(authority.directory().resolve("client/honest")))
              .certificate()
              .getEncoded();
      return Files.readString(
              authority.directory().resolve("node/" + cluster.nodes.name(leader) + "/tls.crt"))
          .replace("\n", "")
          .contains(Base64.getEncoder().encodeToString(shown));
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }

  private NodeProcess attacker(BenchCluster cluster) throws IOException {
    OpenSslCa ours = cluster.authority;
    if (ours != null) {
      ours.issue("expired", "bench/client/old", -1);
      ours.issue("staging", "staging/client/any", 90);
      ours.issue("node/n9");
      ours.issue("client/thief");
      new OpenSslCa(ours.directory().resolve("theirs"), "bench").issue("client/any");
    }
    List<String> command = new ArrayList<>(List.of("nice", "-n", "19", "taskset", "-c", "1"));
    command.addAll(
        ProcessCluster.java(
            List.of("-Xmx512m"),
            Attacker.class.getName(),
            List.of((ours == null ? directory : ours.directory()).toString())));
    return NodeProcess.start(command, directory.resolve("attacker.log"));
  }

  private void runAttack(
      BenchCluster cluster, OpenLoopLoadGenerator honest, NodeProcess attacker, Attack attack)
      throws IOException, InterruptedException {
    Window baseline = measureWindow(cluster, honest, seconds);
    String target = cluster.nodes.addresses().get(cluster.leader()).replace(':', ' ');
    var _ = attacker.ask(attack + " 127.1.0." + ++addresses + " " + target, TIMEOUT).orElseThrow();
    Window underAttack = measureWindow(cluster, honest, seconds);
    double extraSeconds = Math.min(LONG_SECONDS - seconds, MAX_EXTENSION_FACTOR * seconds);
    String first = "";
    if (underAttack.p99() > MAX_P99_RATIO * baseline.p99()) {
      first = String.format(Locale.ROOT, "%.2f, extended ", underAttack.p99() / baseline.p99());
      underAttack = measureWindow(cluster, honest, extraSeconds).with(underAttack);
    }
    Report attackerReport = Report.parse(attacker.ask("rest", TIMEOUT).orElseThrow());
    Sleeper.seconds(
        // If the node accepted the traffic as load, let it finish the queued requests.
        attack.expectedResponse == Attack.ExpectedResponse.LOAD ? 3 : 0);
    // The attack was extended. Extend the measurement without an attack too, so that
    // random latency spikes are equally likely in both.
    if (!first.isEmpty()) {
      Histogram after = measureWindow(cluster, honest, extraSeconds).latencies();
      baseline.latencies().add(after);
    }
    row(attack.description, attackerReport, baseline, underAttack, first);
    checkTargets(attack, attackerReport, baseline, underAttack);
  }

  private void checkTargets(
      Attack attack, Report attackerReport, Window baseline, Window underAttack) {
    boolean isBounded =
        underAttack.lines() - baseline.lines() <= MAX_EXTRA_LOG_LINES
            && underAttack.descriptors() - baseline.descriptors() <= MAX_EXTRA_DESCRIPTORS
            && underAttack.mebibytes() - baseline.mebibytes() <= MAX_EXTRA_MIB;
    boolean ended =
        attackerReport.number("tries") > 0
            && (attackerReport.number("handshakes") == 0)
                == (attack.expectedResponse == Attack.ExpectedResponse.REFUSED);
    boolean isTooSlow = underAttack.p99() > MAX_P99_RATIO * baseline.p99();
    bounds.check(
        isBounded && ended && !isTooSlow && !Double.isNaN(underAttack.newClientMillis()),
        rows.getLast());
  }

  private void row(
      String text, Report attackerReport, Window baseline, Window underAttack, String firstTimes) {
    rows.add(
        String.format(
            Locale.ROOT,
            "| %s | %,d | %d | %+d | %+.0f | %+.0f %% | %.1f | %.1f | %s%.2f | %.0f | %d |",
            text,
            attackerReport.number("tries"),
            attackerReport.number("handshakes"),
            underAttack.descriptors() - baseline.descriptors(),
            underAttack.mebibytes() - baseline.mebibytes(),
            100 * (underAttack.cpu() - baseline.cpu()),
            baseline.p99(),
            underAttack.p99(),
            firstTimes,
            underAttack.p99() / baseline.p99(),
            underAttack.newClientMillis(),
            underAttack.lines() - baseline.lines()));
  }

  /// Measures client latency and the leader's resource use for the given time. Memory use and a new
  /// client's response time are measured only afterwards, because measuring them disturbs latency.
  private static Window measureWindow(
      BenchCluster cluster, OpenLoopLoadGenerator honest, double seconds)
      throws IOException, InterruptedException {
    int leader = cluster.leader();
    long pid = cluster.nodes.process(leader).pid();

    double cpu = SystemStats.cpuSeconds(pid);
    int descriptors = 0;
    honest.takeLatencies();
    for (int sample = 0; sample < 4 * seconds; sample++) {
      Sleeper.seconds(0.25);
      descriptors = Math.max(descriptors, SystemStats.descriptors(pid));
    }
    Histogram latencies = honest.takeLatencies();
    cpu = (SystemStats.cpuSeconds(pid) - cpu) / seconds;
    double newClient = newClientMillis(cluster);
    Report memory = cluster.ask(leader, "memory");
    honest.awaitBacklog();
    return new Window(
        latencies,
        cpu,
        descriptors,
        (memory.number("live") + memory.number("direct")) / 1048576.0,
        lines(cluster),
        newClient);
  }

  private static long lines(BenchCluster cluster) throws IOException {
    return Files.readAllLines(cluster.nodes.log(cluster.leader())).size();
  }

  /// Returns a new client's time to its first reply, or NaN if the query fails.
  private static double newClientMillis(BenchCluster cluster) throws InterruptedException {
    long begin = System.nanoTime();
    try (GrpcClientTransport transport = cluster.transport();
        RaftClient<byte[], Long> client = cluster.clientBuilder().transport(transport).open()) {
      return client.queryAndWait(new byte[0]) instanceof Outcome.Committed
          ? (System.nanoTime() - begin) / 1e6
          : Double.NaN;
    }
  }
}
