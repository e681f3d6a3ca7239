package io.bowline.raft.benchmarks.peers;

import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.benchmarks.peers.adapter.Certificates;
import io.bowline.raft.benchmarks.peers.adapter.Endpoints;
import io.bowline.raft.benchmarks.peers.adapter.StallingDisk;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The three server processes and the client process of one system. Each system has its own client
/// JVM, so that it has its own libraries and its own JIT profile.
///
/// A deployment stays up while others are measured. After each load it waits for its background
/// work to end, so that this work does not slow the next system. Some of a store's work never ends,
/// such as scrubbing, so a store's processes are also suspended until its next window. The JIT
/// compilers cannot work meanwhile, so a store warms up again before each window.
final class Deployment implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int KEYS_PER_STEP = 100_000;
  private static final double WARM_UP_STEP_SECONDS = 2;
  private static final int WARM_UP_RATE = 2_000;
  private static final int STALLED_RATE = 500;

  /// Below this many busy cores, the JIT compilers or the processes count as quiet.
  private static final double QUIET_CORES = 0.2;

  /// One quiet step proves little, because the load may have stalled.
  private static final int QUIET_STEPS = 2;

  private static final double SETTLE_STEP_SECONDS = 0.15;
  private static final int MAX_SETTLE_STEPS = 60;

  /// Time for a resumed store to run its overdue timers, and to begin an election.
  private static final double RESUME_SECONDS = 0.3;

  /// The longest that a resumed store warms up, and the length of each step.
  private static final double MAX_REWARM_SECONDS = 10;

  private static final double REWARM_STEP_SECONDS = 1;

  final Peer system;
  private final Path directory;

  /// The servers, and then the client.
  private final List<NodeProcess> processes = new ArrayList<>();

  private volatile boolean suspended;

  Deployment(Peer system, Path directory) {
    this.system = system;
    this.directory = directory.toAbsolutePath();
  }

  /// Starts the processes and waits until the system serves.
  ///
  /// @param libraries class path entries that precede this process's
  void start(List<String> jvmFlags, List<Path> libraries, int keys, String etcd)
      throws IOException {
    List<String> flags = new ArrayList<>(jvmFlags);
    flags.addAll(system.jvmFlags());
    flags.add(SystemStats.KEEP_COMPILER_THREADS);
    // Several examples have a logback.xml. Logback would say so on stdout, which carries the
    // answers.
    flags.add("-Dlogback.statusListenerClass=ch.qos.logback.core.status.NopStatusListener");
    // RocksDB unpacks its native library there, and a killed process would leave it behind.
    flags.add("-Djava.io.tmpdir=" + Files.createDirectories(directory));
    Path certificates = directory.resolve("certificates");
    if (system.usesTls()) {
      new Certificates(certificates).issue();
    }
    List<String> arguments =
        List.of(system.name(), Endpoints.free().format(), "" + keys, etcd, certificates.toString());
    List<String> client = ProcessCluster.java(flags, ChildMain.class.getName(), arguments);
    int classPath = client.lastIndexOf("-cp") + 1;
    for (Path library : libraries) {
      client.set(classPath, library.toAbsolutePath() + File.pathSeparator + client.get(classPath));
    }
    for (int number = 0; number < Endpoints.SERVERS; number++) {
      List<String> server = new ArrayList<>(client);
      server.addAll(List.of("" + number, directory.resolve("n" + (number + 1)).toString()));
      processes.add(NodeProcess.start(server, log(number)));
    }
    setResting(false); // Waits until the servers listen, so that the client need not back off.
    processes.add(NodeProcess.start(client, log(Endpoints.SERVERS)));
    askClient("do=connect");
    restoreLeader();
  }

  void loadKeys(int keys, IntConsumer loaded) throws IOException {
    for (int first = 0; first < keys; first += KEYS_PER_STEP) {
      int end = (int) Math.min(keys, (long) first + KEYS_PER_STEP);
      askClient("do=load first=" + first + " end=" + end);
      loaded.accept(end);
    }
  }

  /// Cycles through all workloads, because code that was compiled for one is compiled again when
  /// another begins.
  ///
  /// @param progress receives a description of each step
  /// @return whether the JIT compilers became quiet in time
  boolean warmUp(List<Workload> workloads, double maxSeconds, Consumer<String> progress)
      throws IOException {
    boolean isWarm =
        runUntilCompiled(workloads, WARM_UP_RATE, WARM_UP_STEP_SECONDS, maxSeconds, progress);
    settle();
    return isWarm;
  }

  /// Runs unmeasured load in steps, and returns whether the JIT compilers became quiet in time.
  private boolean runUntilCompiled(
      List<Workload> workloads,
      long perSecond,
      double stepSeconds,
      double maxSeconds,
      Consumer<String> progress)
      throws IOException {
    long began = System.nanoTime();
    int quietSteps = 0;
    while (quietSteps < QUIET_STEPS && System.nanoTime() - began < maxSeconds * 1e9) {
      Usage before = usage();
      for (Workload workload : workloads) {
        run(workload, Math.min(maxSeconds, stepSeconds) / workloads.size(), perSecond);
      }
      double cores = usage().compilerCoresSince(before);
      quietSteps = cores < QUIET_CORES ? quietSteps + 1 : 0;
      progress.accept(
          String.format(
              Locale.ROOT, "%.0f s, JIT on %.2f cores", (System.nanoTime() - began) / 1e9, cores));
    }
    return quietSteps == QUIET_STEPS;
  }

  /// Measures one window. Only a paced workload uses `perSecond`.
  ///
  /// Every store first runs the workload unmeasured, because a short window right after a resume
  /// would also measure the JIT compilers.
  Window measure(Workload workload, int round, double seconds, long perSecond) throws IOException {
    resume();
    setResting(false);
    if (system.isStore()) {
      runUntilCompiled(
          List.of(workload), perSecond, REWARM_STEP_SECONDS, MAX_REWARM_SECONDS, _ -> {});
    }
    Usage before = usage();
    Report result =
        workload == Workload.STALLED_WRITE
            ? runWithStalls(seconds)
            : run(workload, seconds, perSecond);
    double compilerCores = usage().compilerCoresSince(before);
    List<Work> servers = settle().workSince(before);
    Work leader =
        servers.stream()
            .max(Comparator.comparing(Work::leads).thenComparingDouble(Work::cpuSeconds))
            .orElseThrow();
    double calls = (double) Math.max(1, result.number("calls"));
    suspend();
    return new Window(
        system,
        workload,
        round,
        (double) result.number("rate"),
        result.number("p99") / 1e6,
        servers.stream().mapToDouble(Work::cpuSeconds).sum() * 1e6 / calls,
        leader.cpuSeconds() * 1e6 / calls,
        leader.systemCalls() / calls,
        workload.bytes == 0 ? Double.NaN : (double) leader.entries() / leader.appends(),
        result.number("failed"),
        compilerCores);
  }

  private Report run(Workload workload, double seconds, long perSecond) throws IOException {
    int caller =
        switch (workload.shape) {
          case ONE_CLIENT, CONNECTIONS -> Endpoints.SERVERS;
          case THREADS, VIRTUAL_THREADS -> leader();
          case FOLLOWER_THREADS -> (leader() + 1) % Endpoints.SERVERS;
        };
    return ask(
        caller, "do=run workload=" + workload + " seconds=" + seconds + " rate=" + perSecond);
  }

  /// Runs for whole periods, so that every window has the same share of stalls.
  private Report runWithStalls(double minSeconds) throws IOException {
    double period = StallingDisk.PERIOD_MILLIS / 1e3;
    askServers("do=stall enabled=true");
    Report result =
        run(Workload.STALLED_WRITE, Math.ceil(minSeconds / period) * period, STALLED_RATE);
    askServers("do=stall enabled=false");
    return result;
  }

  private int leader() throws IOException {
    for (long began = System.nanoTime(); System.nanoTime() - began < TIMEOUT.toNanos(); ) {
      for (int number = 0; number < Endpoints.SERVERS; number++) {
        if (ask(number, "do=status").flag("leads")) {
          return number;
        }
      }
      Sleeper.seconds(SETTLE_STEP_SECONDS);
    }
    throw new IOException("no server leads: see " + log(0));
  }

  private Usage settle() throws IOException {
    setResting(true);
    double before = cpuSeconds();
    for (int step = 0; step < MAX_SETTLE_STEPS; step++) {
      Sleeper.seconds(SETTLE_STEP_SECONDS);
      double used = cpuSeconds() - before;
      if (used <= QUIET_CORES * SETTLE_STEP_SECONDS) {
        break;
      }
      before += used;
    }
    return usage();
  }

  /// The work of one server.
  ///
  /// @param leads false if the system's servers do not report it
  /// @param cpuSeconds without JIT compilation
  private record Work(
      boolean leads, double cpuSeconds, long systemCalls, long appends, long entries) {
    Work since(Work before) {
      return new Work(
          leads,
          cpuSeconds - before.cpuSeconds,
          systemCalls - before.systemCalls,
          appends - before.appends,
          entries - before.entries);
    }
  }

  /// The work of each server so far, and the CPU time of all JIT compilers.
  private record Usage(long atNanos, List<Work> servers, double compilerSeconds) {
    double compilerCoresSince(Usage before) {
      return (compilerSeconds - before.compilerSeconds) * 1e9 / (atNanos - before.atNanos);
    }

    List<Work> workSince(Usage before) {
      return IntStream.range(0, servers.size())
          .mapToObj(number -> servers.get(number).since(before.servers.get(number)))
          .toList();
    }
  }

  private Usage usage() throws IOException {
    List<Work> servers = new ArrayList<>();
    double compilers = SystemStats.compilerSeconds(processes.get(Endpoints.SERVERS).pid());
    for (int number = 0; number < Endpoints.SERVERS; number++) {
      double compiling = SystemStats.compilerSeconds(processes.get(number).pid());
      compilers += compiling;
      Report status = ask(number, "do=status");
      long systemCalls = 0;
      for (long pid : pids(number)) {
        systemCalls += SystemStats.readAndWriteCalls(pid);
      }
      servers.add(
          new Work(
              status.flag("leads"),
              cpuSeconds(number) - compiling,
              systemCalls,
              status.number("appends"),
              status.number("entries")));
    }
    return new Usage(System.nanoTime(), servers, compilers);
  }

  /// Measures the CPUs that the resting processes take from the other systems.
  double idleCores() throws IOException {
    double before = cpuSeconds();
    Sleeper.seconds(1);
    return cpuSeconds() - before;
  }

  private double cpuSeconds() throws IOException {
    double sum = 0;
    for (int number = 0; number < processes.size(); number++) {
      sum += cpuSeconds(number);
    }
    return sum;
  }

  private double cpuSeconds(int number) throws IOException {
    double sum = 0;
    for (long pid : pids(number)) {
      sum += SystemStats.cpuSeconds(pid);
    }
    return sum;
  }

  /// Returns the process, and the etcd that it has started.
  private List<Long> pids(int number) {
    long pid = processes.get(number).pid();
    Stream<ProcessHandle> etcd =
        system.isEtcd() ? ProcessHandle.of(pid).orElseThrow().children() : Stream.empty();
    return Stream.concat(Stream.of(pid), etcd.map(ProcessHandle::pid)).toList();
  }

  /// Suspends a store until the next [#measure].
  void suspend() throws IOException {
    if (system.isStore()) {
      suspended = true;
      signal("STOP");
    }
  }

  private void resume() throws IOException {
    if (suspended) {
      signal("CONT");
      suspended = false;
      Sleeper.seconds(RESUME_SECONDS);
      restoreLeader();
    }
  }

  private void restoreLeader() throws IOException {
    askServers("do=restoreLeader");
  }

  private void askServers(String command) throws IOException {
    for (int number = 0; number < Endpoints.SERVERS; number++) {
      ask(number, command);
    }
  }

  /// Signals all processes and their children at once, so that none misses the others.
  private void signal(String name) throws IOException {
    List<String> command = new ArrayList<>(List.of("kill", "-" + name));
    for (NodeProcess process : processes) {
      ProcessHandle.of(process.pid()).stream()
          .flatMap(parent -> Stream.concat(Stream.of(parent), parent.children()))
          .forEach(handle -> command.add("" + handle.pid()));
    }
    if (new ProcessBuilder(command).start().onExit().join().exitValue() != 0) {
      throw new IOException(String.join(" ", command) + " failed");
    }
  }

  /// Lets suspended processes run again, because they cannot notice that their parent has exited.
  void release() {
    if (suspended) {
      suspended = false;
      try {
        signal("CONT");
      } catch (IOException e) {
        System.err.println("cannot resume " + system.title + ": " + e.getMessage());
      }
    }
  }

  private void setResting(boolean resting) throws IOException {
    for (int number = 0; number < processes.size(); number++) {
      ask(number, "do=rest resting=" + (resting ? 1 : 0));
    }
  }

  private Report askClient(String command) throws IOException {
    return ask(Endpoints.SERVERS, command);
  }

  private Report ask(int number, String command) throws IOException {
    Report answer = Report.parse(processes.get(number).ask(command, TIMEOUT).orElse("error=1"));
    if (answer.number("error") != 0) {
      throw new IOException("a process failed: see " + log(number));
    }
    return answer;
  }

  private Path log(int number) {
    return directory.resolve(
        number < Endpoints.SERVERS ? "n" + (number + 1) + ".log" : "client.log");
  }

  /// Stops the processes and deletes their data, which can take gigabytes. The logs remain.
  @Override
  public void close() throws IOException {
    release();
    List<CompletableFuture<Void>> closing =
        processes.stream()
            .map(p -> CompletableFuture.runAsync(p::close, task -> new Thread(task).start()))
            .toList();
    closing.forEach(CompletableFuture::join);
    processes.clear();
    for (int number = 1; number <= Endpoints.SERVERS; number++) {
      ProcessCluster.wipe(directory.resolve("n" + number));
    }
  }
}
