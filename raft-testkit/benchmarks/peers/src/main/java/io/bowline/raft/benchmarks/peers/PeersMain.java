package io.bowline.raft.benchmarks.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.ScratchDirectory;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The comparison. It starts and warms up each system once, and then alternates short windows
/// between them, so that all see the same machine. The counters run first, and then the stores.
///
/// A system that fails or loses a write is left out of the remaining windows, and makes the exit
/// code 1. So does a regression against `--baseline`. A missed target does not.
@Command(name = "peers", description = "Compares Bowline with other systems on this machine.")
final class PeersMain extends Benchmark {
  @Option(
      names = "--systems",
      split = ",",
      defaultValue =
          "BOWLINE,GROUPS,PLAIN,GRPC,RATIS_EAGER,RATIS,RATIS_BATCHED,JRAFT,AERON,METADATA,ETCD,BANK,ETCD_TLS",
      description =
          "The systems to measure. PLAIN is replication without Raft, GRPC is one server that only counts, and BANK is the README's service. TLS, BASELINE and BANK_BASELINE are optional.")
  private Set<Peer> systems = Set.of();

  @Option(
      names = "--workloads",
      split = ",",
      showDefaultValue = CommandLine.Help.Visibility.NEVER,
      description = "The workloads to run, by default all: ${COMPLETION-CANDIDATES}.")
  private Set<Workload> workloads = EnumSet.allOf(Workload.class);

  @Option(
      names = "--baseline",
      description =
          "A compiled checkout of another Bowline version, to measure as well. Exits with 1 on a regression.")
  private @Nullable Path baseline;

  @Option(names = "--etcd", description = "The etcd program.")
  private String etcd = "etcd";

  @Option(names = "--rounds", description = "Windows for each system and workload.")
  private int rounds = 5;

  @Option(
      names = "--baseline-rounds",
      description =
          "Rounds for a baseline and for Bowline, if more than --rounds. A difference below a tenth needs about 15.")
  private int baselineRounds;

  @Option(names = "--seconds", description = "Length of a window.")
  private double seconds = 2;

  @Option(
      names = "--warmup",
      description = "Most seconds to wait for a system's JIT compilers to become quiet.")
  private double warmup = 120;

  @Option(names = "--keys", description = "Keys in each store.")
  private int keys = 1_000_000;

  @Option(
      names = "--rate",
      description =
          "Calls per second of the paced workloads; 0 for half of etcd's closed-loop rate.")
  private int rate;

  @Option(names = "--jvm", description = "A further flag for every measured JVM; may be repeated.")
  private List<String> jvm = new ArrayList<>();

  private final Results results = new Results();
  private final List<Deployment> running = new CopyOnWriteArrayList<>();
  private final long beganNanos = System.nanoTime();
  private boolean failed;

  public static void main(String[] args) {
    // Maven passes "true" for a property that has no value.
    String[] options = List.of(args).equals(List.of("true")) ? new String[0] : args;
    System.exit(
        new CommandLine(new PeersMain())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .execute(options));
  }

  @Override
  protected int run() throws IOException {
    require(rounds > 0, "--rounds is " + rounds + ": use at least 1");
    require(baselineRounds >= 0, "--baseline-rounds is " + baselineRounds + ": use at least 0");
    require(seconds > 0 && seconds <= 60, "--seconds is " + seconds + ": use over 0, at most 60");
    require(rate >= 0, "--rate is " + rate + ": use at least 0");
    require(warmup >= 0, "--warmup is " + warmup + ": use at least 0");
    require(keys > 0 && keys <= 10_000_000, "--keys is " + keys + ": use 1 to 10000000");
    Set<Peer> selected = EnumSet.copyOf(systems);
    if (baseline != null) {
      selected.add(Peer.BASELINE);
    }
    selected.removeIf(system -> workloadsOf(system).isEmpty());
    require(
        !selected.isEmpty(), "--workloads is " + workloads + ": none suits --systems " + systems);
    require(
        selected.stream().noneMatch(Peer::usesTls) || OpenSslCa.isAvailable(),
        "the systems with TLS need OpenSSL 3 on the PATH: install it, or leave them out of --systems");
    for (Peer system : selected) {
      libraries(system); // Fails now, and not after minutes.
    }
    System.out.printf(
        "%s; Java %s, %d processors%s%n",
        SystemStats.fileSystem(directory),
        Runtime.version(),
        Runtime.getRuntime().availableProcessors(),
        selected.stream().anyMatch(Peer::isEtcd) ? "; " + etcdVersion() : "");
    ScratchDirectory.clear(directory);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> running.forEach(Deployment::release)));
    for (Peer.Kind kind : Peer.Kind.values()) {
      List<Peer> sameKind = selected.stream().filter(peer -> peer.kind == kind).toList();
      if (!sameKind.isEmpty()) {
        compare(sameKind);
        results.printFigures(kind);
      }
    }
    results.printTargets();
    List<String> regressions = results.regressions();
    regressions.forEach(workload -> System.err.println("slower than the baseline: " + workload));
    return failed || !regressions.isEmpty() ? 1 : 0;
  }

  private void compare(List<Peer> peers) throws IOException {
    try {
      for (Peer system : peers) {
        Deployment deployment =
            new Deployment(system, directory.resolve(system.name().toLowerCase(Locale.ROOT)));
        running.add(deployment);
        attempt(deployment, () -> prepare(deployment));
      }
      // The paced workloads come last, because their rate depends on the others' results.
      for (boolean paced : List.of(false, true)) {
        for (int round = 1; round <= Math.max(rounds, baselineRounds); round++) {
          for (Workload workload : Workload.values()) {
            if (workload.isPaced() == paced) {
              measureAll(workload, round);
            }
          }
          Collections.reverse(running);
        }
      }
    } finally {
      for (Deployment deployment : running) {
        deployment.close();
      }
      running.clear();
    }
  }

  private void prepare(Deployment deployment) throws IOException {
    Peer system = deployment.system;
    progress(system, "starting");
    List<String> flags = Stream.concat(Stream.of("-Xmx2g"), jvm.stream()).toList();
    deployment.start(flags, libraries(system), keys, etcd);
    if (system.isStore()) {
      deployment.loadKeys(keys, count -> progress(system, count + " of " + keys + " keys loaded"));
    }
    boolean isWarm =
        deployment.warmUp(
            workloadsOf(system), warmup, step -> progress(system, "warming up, " + step));
    progress(system, isWarm ? "warm" : "the JIT compilers are still busy: raise --warmup");
    progress(system, "uses " + Math.round(100 * deployment.idleCores()) + "% of a core when idle");
    deployment.suspend();
  }

  private List<Workload> workloadsOf(Peer system) {
    return system.workloads().stream().filter(workloads::contains).toList();
  }

  private int roundsOf(Peer system) {
    boolean hasBaseline = running.stream().anyMatch(other -> other.system.isBaseline());
    return hasBaseline && (system.isBaseline() || system == system.kind.reference())
        ? Math.max(rounds, baselineRounds)
        : rounds;
  }

  private void measureAll(Workload workload, int round) throws IOException {
    for (Deployment deployment : running) {
      if (round <= roundsOf(deployment.system)
          && workloadsOf(deployment.system).contains(workload)) {
        attempt(deployment, () -> measure(deployment, workload, round));
      }
    }
  }

  private void measure(Deployment deployment, Workload workload, int round) throws IOException {
    double etcdRate = results.rate(Peer.ETCD, workload.bytes == 0 ? Workload.GET : Workload.PUT);
    long perSecond = rate > 0 ? rate : Math.round(etcdRate / 2);
    if (deployment.system.isStore() && workload.isPaced() && perSecond == 0) {
      return;
    }
    Window window = deployment.measure(workload, round, seconds, perSecond);
    results.add(window);
    progress(
        deployment.system,
        String.format(
            Locale.ROOT,
            "round %d of %d, %s: %,.0f calls/s",
            round,
            roundsOf(deployment.system),
            workload.title,
            window.rate()));
  }

  private interface Step {
    void run() throws IOException;
  }

  private void attempt(Deployment deployment, Step step) throws IOException {
    try {
      step.run();
    } catch (IOException e) {
      progress(deployment.system, "FAILED: " + e.getMessage());
      failed = true;
      running.remove(deployment);
      deployment.close();
    }
  }

  private void progress(Peer system, String message) {
    long elapsed = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos);
    System.err.printf("%2d:%02d %s: %s%n", elapsed / 60, elapsed % 60, system.title, message);
  }

  /// Returns the class path entries that replace this build's in the system's processes.
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  private List<Path> libraries(Peer system) {
    if (system == Peer.JRAFT) {
      String jars = System.getProperty("jraft.libraries");
      require(jars != null, "SOFAJRaft's libraries are missing: start the comparison with Maven");
      return List.of(Path.of(jars, "*"));
    } else if (!system.isBaseline()) {
      return List.of();
    } else if (baseline == null) {
      throw new ParameterException(
          spec.commandLine(), "the system " + system + " needs --baseline");
    }
    List<Path> classes =
        new ArrayList<>(
            List.of(
                baseline.resolve("raft-core/protocol/target/classes"),
                baselineClasses(baseline.resolve("raft-core"), "runtime"),
                baselineClasses(baseline.resolve("raft-grpc-transport"), "transport")));
    if (system.isStore()) {
      classes.add(baseline.resolve("raft-core/rocksdb/target/classes"));
    }
    require(
        classes.stream().allMatch(Files::isDirectory),
        "--baseline " + baseline + " is not a compiled checkout: run mvn compile in it");
    // Java ignores a missing directory, so this also suits a baseline from before these modules.
    for (String module : List.of("support", "storage", "client", "codecs")) {
      classes.add(baseline.resolve("raft-core/" + module + "/target/classes"));
    }
    return classes;
  }

  /// Up to preview 17, the top folder itself was the module.
  private static Path baselineClasses(Path top, String module) {
    return (Files.exists(top.resolve("pom.xml")) ? top : top.resolve(module))
        .resolve("target/classes");
  }

  private String etcdVersion() {
    try (BufferedReader out = new ProcessBuilder(etcd, "--version").start().inputReader(UTF_8)) {
      String version = out.readLine();
      if (version == null || !version.startsWith("etcd")) {
        throw new IOException("it does not report an etcd version");
      }
      return version;
    } catch (IOException e) {
      throw new ParameterException(
          spec.commandLine(),
          "cannot run '"
              + etcd
              + "' ("
              + e.getMessage()
              + "). Install etcd 3.4 or later, such as Debian's etcd-server or conda-forge's etcd,"
              + " and put it on the PATH or pass --etcd=PROGRAM. Or leave ETCD and ETCD_TLS out of --systems",
          e);
    }
  }

  private void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }
}
