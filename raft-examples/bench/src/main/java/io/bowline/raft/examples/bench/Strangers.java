package io.bowline.raft.examples.bench;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.lab.Authority;
import io.bowline.raft.examples.lab.LocalCluster;
import io.bowline.raft.examples.lab.NodeProcess;
import io.bowline.raft.examples.lab.Report;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the effect of each {@link Attack} on the leader and on legitimate clients.
 *
 * <p>The servers share one CPU. The clients share another with the attacker, which runs at nice 19
 * and spins between attacks. If p99 latency misses its target at first, the attack is extended to a
 * minute and evaluated over all its writes, because code is slow the first time that a JVM runs it.
 */
@Command(
    name = "strangers",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description =
        "Measures how hostile traffic affects a local cluster and its legitimate clients.")
final class Strangers implements Callable<Integer> {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** JIT threads get low priority, because each new attack triggers seconds of compilation. */
  private static final List<String> SERVERS =
      List.of(
          "-Xms256m",
          "-Xmx256m",
          "-XX:NativeMemoryTracking=summary",
          "-XX:ThreadPriorityPolicy=1",
          "-XX:CompilerThreadPriority=19",
          "-XX:+DisplayVMOutputToStderr");

  private static final double MOST_TIMES = 2;
  private static final double LONG_SECONDS = 60;
  private static final int MOST_LINES = 30;
  private static final int MOST_DESCRIPTORS = 256;
  private static final int MOST_MIB = 160;
  private static final String HEADER =
      "| attack | connections | handshakes | descriptors | memory MiB | leader CPU "
          + "| baseline p99 ms | attack p99 ms | ratio | new client ms | log lines "
          + "|\n|---|---|---|---|---|---|---|---|---|---|---|";

  /** The leader's resource use and the legitimate clients' latencies over one interval. */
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

    /** Merges in the latencies and peak descriptor count of an earlier window. */
    Window with(Window earlier) {
      Histogram all = latencies.copy();
      all.add(earlier.latencies);
      return new Window(
          all, cpu, Math.max(descriptors, earlier.descriptors), mebibytes, lines, newClientMillis);
    }
  }

  @Option(
      names = "--directory",
      defaultValue = "target/strangers",
      description = "Directory for data and logs.")
  Path directory = Path.of("target", "strangers");

  @Option(names = "--rate", defaultValue = "1000", description = "Legitimate writes per second.")
  int rate;

  @Option(
      names = "--seconds",
      defaultValue = "8",
      description = "Duration of each attack and of the baseline before it.")
  double seconds;

  /** Low-priority JIT threads need a long warm-up; 45 s is not enough. */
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

  private final Bounds bounds = new Bounds();
  private final List<String> rows = new ArrayList<>();
  private int addresses;

  @Override
  public Integer call() throws IOException, InterruptedException {
    for (boolean withTls : new boolean[] {true, false}) {
      List<Attack> fitting =
          attacks.stream()
              .filter(attack -> (attack != Attack.TLS_TO_PLAINTEXT) == withTls)
              .toList();
      if (!fitting.isEmpty()) {
        NodeProcess.pin(ProcessHandle.current().pid(), "0-1");
        try (BenchCluster cluster =
            new BenchCluster(directory.resolve(withTls ? "tls" : "plain"), 3, SERVERS, withTls)) {
          besiege(cluster, fitting);
        }
      }
    }
    System.out.println(HEADER);
    rows.forEach(System.out::println);
    return bounds.exitCode();
  }

  private void besiege(BenchCluster cluster, List<Attack> fitting)
      throws IOException, InterruptedException {
    new Meter(cluster, 0, 0, millis -> {}).prewarm(prewarm / 3);
    try (OpenLoop honest = new OpenLoop(cluster, false);
        NodeProcess attacker = attacker(cluster)) {
      honest.start(rate, 1);
      for (long end = System.nanoTime() + (long) (prewarm * 2e9 / 3); System.nanoTime() < end; ) {
        newClientMillis(cluster); // Warm up the handshake code.
      }
      cluster.separate();
      long term = cluster.term();
      for (Attack attack : fitting) {
        suffer(cluster, honest, attacker, attack);
      }
      if (cluster.authority != null) {
        Window quiet = watch(cluster, honest, seconds);
        BenchCluster.certify(cluster.authority, 3);
        row(
            "new certificates for nodes and clients",
            new Report(Map.of()),
            quiet,
            watch(cluster, honest, seconds),
            "");
        bounds.hold(
            showsItsFile(cluster, cluster.authority), "the leader presents its new certificate");
      }
      bounds.atMost("term changes", (double) (cluster.term() - term), 0);
      honest.end(bounds);
    }
  }

  private static boolean showsItsFile(BenchCluster cluster, Authority authority)
      throws IOException {
    int leader = cluster.leader();
    String address = cluster.nodes.addresses().get(leader);
    try (RawLine line =
        new RawLine(
            "127.0.0.1",
            new InetSocketAddress(
                InetAddress.getLoopbackAddress(),
                Integer.parseInt(address.replaceAll(".*:", ""))))) {
      byte[] shown =
          line.tls(RawLine.context(authority.directory().resolve("client/honest")))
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
    Authority ours = cluster.authority;
    if (ours != null) {
      ours.issue("expired", "bench/client/old", -1);
      ours.issue("staging", "staging/client/any", 90);
      ours.issue("node/n9");
      ours.issue("client/thief");
      new Authority(ours.directory().resolve("theirs"), "bench").issue("client/any");
    }
    List<String> command = new ArrayList<>(List.of("nice", "-n", "19", "taskset", "-c", "1"));
    command.addAll(
        LocalCluster.java(
            List.of("-Xmx512m"),
            Attacker.class.getName(),
            List.of((ours == null ? directory : ours.directory()).toString())));
    return NodeProcess.start(command, directory.resolve("attacker.log"));
  }

  private void suffer(BenchCluster cluster, OpenLoop honest, NodeProcess attacker, Attack attack)
      throws IOException, InterruptedException {
    Window quiet = watch(cluster, honest, seconds);
    String target = cluster.nodes.addresses().get(cluster.leader()).replace(':', ' ');
    String unused =
        attacker.ask(attack + " 127.1.0." + ++addresses + " " + target, PATIENCE).orElseThrow();
    Window under = watch(cluster, honest, seconds);
    String first = "";
    if (under.p99() > MOST_TIMES * quiet.p99()) {
      first = String.format(Locale.ROOT, "%.2f, in a minute ", under.p99() / quiet.p99());
      under = watch(cluster, honest, LONG_SECONDS - seconds).with(under);
    }
    Report did = Report.parse(attacker.ask("rest", PATIENCE).orElseThrow());
    Wait.seconds(attack.end == Attack.End.LOAD ? 3 : 0); // Let the backlog drain.
    if (!first.isEmpty()) { // Extend the baseline too, so that both see equal machine noise.
      Histogram behind = watch(cluster, honest, LONG_SECONDS - seconds).latencies();
      quiet.latencies().add(behind);
    }
    row(attack.text, did, quiet, under, first);
    judge(attack, did, quiet, under);
  }

  private void judge(Attack attack, Report did, Window quiet, Window under) {
    boolean isBounded =
        under.lines() - quiet.lines() <= MOST_LINES
            && under.descriptors() - quiet.descriptors() <= MOST_DESCRIPTORS
            && under.mebibytes() - quiet.mebibytes() <= MOST_MIB;
    boolean ended =
        did.number("tries") > 0
            && (did.number("greeted") == 0) == (attack.end == Attack.End.REFUSED);
    boolean isFelt = under.p99() > MOST_TIMES * quiet.p99();
    bounds.hold(
        isBounded && ended && !isFelt && !Double.isNaN(under.newClientMillis()),
        rows.get(rows.size() - 1));
  }

  private void row(String text, Report did, Window quiet, Window under, String firstTimes) {
    rows.add(
        String.format(
            Locale.ROOT,
            "| %s | %,d | %d | %+d | %+.0f | %+.0f %% | %.1f | %.1f | %s%.2f | %.0f | %d |",
            text,
            did.number("tries"),
            did.number("greeted"),
            under.descriptors() - quiet.descriptors(),
            under.mebibytes() - quiet.mebibytes(),
            100 * (under.cpu() - quiet.cpu()),
            quiet.p99(),
            under.p99(),
            firstTimes,
            under.p99() / quiet.p99(),
            under.newClientMillis(),
            under.lines() - quiet.lines()));
  }

  /**
   * Measures one window. Probes memory and a new client only afterwards, because both disturb
   * latency.
   */
  private static Window watch(BenchCluster cluster, OpenLoop honest, double seconds)
      throws IOException, InterruptedException {
    int leader = cluster.leader();
    long pid = cluster.nodes.process(leader).pid();

    double cpu = Machine.cpuSeconds(pid);
    int descriptors = 0;
    honest.takeLatencies();
    for (int look = 0; look < 4 * seconds; look++) {
      Wait.seconds(0.25);
      descriptors = Math.max(descriptors, Machine.descriptors(pid));
    }
    Histogram latencies = honest.takeLatencies();
    cpu = (Machine.cpuSeconds(pid) - cpu) / seconds;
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

  /** Returns a new client's time to its first reply, or NaN if the query fails. */
  private static double newClientMillis(BenchCluster cluster) throws InterruptedException {
    long begin = System.nanoTime();
    try (GrpcClientTransport transport = cluster.transport();
        RaftClient<byte[], Long> client = cluster.clients().transport(transport).open()) {
      return client.queryAndWait(new byte[0]) instanceof Outcome.Committed
          ? (System.nanoTime() - begin) / 1e6
          : Double.NaN;
    }
  }
}
