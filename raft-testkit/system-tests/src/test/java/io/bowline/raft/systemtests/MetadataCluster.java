package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.ChaosMonitor.unless;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.examples.fixtures.OpenSslCa;
import io.bowline.raft.examples.lab.LocalCluster;
import io.bowline.raft.examples.lab.NodeProcess;
import io.bowline.raft.examples.lab.Ports;
import io.bowline.raft.examples.lab.Report;
import io.bowline.raft.examples.recipes.MetadataApi;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.model.GroupId;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A {@link ChaosCluster} of {@link MetadataHost}s, as its operator sees it. It knows where each
 * replica should be, and fails the run if a process exits, a replica halts or diverges, or a
 * replica is replaced, unless a fault has announced that.
 *
 * <p>Not thread-safe, except for {@link #directory}.
 */
final class MetadataCluster implements AutoCloseable {
  static final int HOSTS = 4;

  /** This host is never restarted, so that a leak has the whole run to show. */
  static final int LONG_LIVED_HOST = 0;

  static final List<String> GROUPS = MetadataHost.INITIAL_HOSTS.keySet().stream().sorted().toList();

  private static final String CLIENT_IDENTITY = "client/chaos";

  private record Replica(String group, int host) {}

  final ProxyNetwork network = new ProxyNetwork(Ports.freeForLongRun(HOSTS));
  private final ChaosMonitor monitor;
  private final ChaosCluster processes;
  private final LocalCluster nodes;
  private final OpenSslCa ca;
  private final Tls clientTls;
  private final GrpcClientTransport clientTransport;
  private final Map<String, SortedSet<Integer>> placement = new TreeMap<>();

  /** The last known incarnations. A fault removes those that it is going to replace. */
  private final Map<Replica, String> incarnations = new HashMap<>();

  /** The last status of each host's current process. */
  private final Map<Integer, Report> lastStatus = new TreeMap<>();

  /** The hosts that are neither stopped nor paused. */
  private final SortedSet<Integer> responsive = new TreeSet<>();

  private final Set<Integer> wiped = new HashSet<>();
  private Duration endedCpuTime = Duration.ZERO;
  private volatile long crashingPid;
  private volatile boolean closed;

  MetadataCluster(String name, ChaosMonitor monitor) throws IOException {
    this.monitor = monitor;
    processes = new ChaosCluster(name, MetadataHost.class, "real", network, this::options);
    nodes = processes.nodes;
    ca = new OpenSslCa(directory().resolve("certificates"), MetadataHost.CLUSTER);
    issueCertificates(90);
    clientTls = OpenSslCa.tls(ca.directory().resolve(CLIENT_IDENTITY));
    clientTransport = GrpcClientTransport.builder().tls(clientTls).build();
    MetadataHost.INITIAL_HOSTS.forEach(
        (group, hosts) -> placement.put(group, new TreeSet<>(hosts)));
  }

  private List<String> options(int host) {
    List<String> options =
        new ArrayList<>(
            List.of(
                "-Xmx192m",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote", // Saves CPU time at each start.
                "-XX:+ExitOnOutOfMemoryError",
                "-Xlog:disable", // The JVM would log to stdout, which carries the replies.
                "-Xlog:all=warning:stderr",
                "-XX:ErrorFile=" + directory().resolve("jvm-crash-%p.log"),
                "-Dbowline.log=INFO",
                "-Djava.io.tmpdir=" + temporaryDirectory(host),
                "tls=" + ca.directory().resolve("node/" + name(host))));
    if (wiped.contains(host)) {
      options.add("start=empty");
    }
    return options;
  }

  /** Returns the directory that has the logs, the data and the certificates. */
  Path directory() {
    return data(0).getParent();
  }

  Path data(int host) {
    return nodes.data(host);
  }

  /** A killed process leaves its unpacked native libraries here. */
  private Path temporaryDirectory(int host) {
    return directory().resolve(name(host) + ".tmp");
  }

  String name(int host) {
    return nodes.name(host);
  }

  String address(int host) {
    return nodes.addresses().get(host);
  }

  RaftClientBuilder<Command, Result> clientBuilder(String group) {
    return RaftClient.builder()
        .group(GroupId.of(group))
        .commands(MetadataApi.COMMANDS)
        .replies(MetadataApi.RESULTS)
        .addresses(nodes.addresses())
        .transport(clientTransport);
  }

  List<Integer> hostsOf(String group) {
    return List.copyOf(placement.get(group));
  }

  /** Replaces the key and the certificate of every host and of the clients. */
  void issueCertificates(int days) throws IOException {
    for (int host = 0; host <= HOSTS; host++) {
      String identity = host < HOSTS ? "node/" + name(host) : CLIENT_IDENTITY;
      ca.issue(identity, MetadataHost.CLUSTER + "/" + identity, days);
    }
  }

  long clientCertificateDays() {
    return Math.round(clientTls.daysLeft());
  }

  void start(int host) throws IOException {
    LocalCluster.wipe(temporaryDirectory(host));
    Files.createDirectories(temporaryDirectory(host));
    Files.createDirectories(data(host));
    nodes.start(host);
    wiped.remove(host);
    lastStatus.remove(host);
    responsive.add(host);
    monitor.count("process starts");
    NodeProcess process = nodes.process(host);
    var unused =
        ProcessHandle.of(process.pid())
            .map(ProcessHandle::onExit)
            .orElseGet(() -> CompletableFuture.completedFuture(null))
            .thenRun(
                () -> {
                  if (!closed && !process.wasKilled() && process.pid() != crashingPid) {
                    monitor.fail(
                        new AssertionError(
                            name(host)
                                + " exited without an injected cause: see "
                                + nodes.log(host)));
                  }
                });
  }

  void kill(int host) throws IOException, InterruptedException {
    prepareForExit(host);
    nodes.process(host).kill();
    awaitExit(host);
  }

  /** Ends the host's process when it applies the group's next put, before it can reply. */
  void crashOnNextPut(int host, String group) throws IOException, InterruptedException {
    prepareForExit(host);
    crashingPid = nodes.process(host).pid();
    nodes.process(host).ask("crash " + group, Duration.ZERO); // It may exit before it replies.
    awaitExit(host);
    if (!Files.deleteIfExists(MetadataHost.crashMarker(data(host)))) {
      throw new AssertionError(
          name(host) + " exited before its crash point: see " + nodes.log(host));
    }
  }

  private void prepareForExit(int host) {
    status(host); // The last chance to see a halt.
    responsive.remove(host);
    endedCpuTime = endedCpuTime.plus(cpuTime(nodes.process(host).pid()));
  }

  /** Returns the CPU time of this process and of all hosts so far. No host may be stopped. */
  Duration cpuTime() {
    return responsive.stream()
        .map(host -> cpuTime(nodes.process(host).pid()))
        .reduce(endedCpuTime.plus(cpuTime(ProcessHandle.current().pid())), Duration::plus);
  }

  private static Duration cpuTime(long pid) {
    return ProcessHandle.of(pid)
        .flatMap(process -> process.info().totalCpuDuration())
        .orElse(Duration.ZERO);
  }

  private void awaitExit(int host) throws IOException, InterruptedException {
    monitor.await(
        name(host) + " to exit", () -> unless(!nodes.process(host).isAlive(), "it is running"));
  }

  void pause(int host) {
    responsive.remove(host);
    nodes.process(host).pause();
  }

  void resume(int host) {
    nodes.process(host).resume();
    responsive.add(host);
  }

  /** Deletes a stopped host's directory and databases. */
  void wipe(int host) throws IOException {
    LocalCluster.wipe(data(host));
    wiped.add(host);
  }

  /** Announces that the host's replicas get new incarnations, and returns the old ones. */
  Set<String> expectNewReplicas(int host) {
    return GROUPS.stream()
        .map(group -> incarnations.remove(new Replica(group, host)))
        .filter(Objects::nonNull)
        .collect(Collectors.toSet());
  }

  boolean hasAnyIncarnation(Set<String> candidates) {
    return incarnations.values().stream().anyMatch(candidates::contains);
  }

  void expectMove(String group, int from, int to) {
    placement.get(group).remove(from);
    placement.get(group).add(to);
    incarnations.remove(new Replica(group, from));
  }

  /**
   * Sends a request and returns the reply. A starting host replies after it has opened its groups.
   */
  String ask(int host, String request) {
    return nodes
        .process(host)
        .ask(request, ChaosMonitor.TIMEOUT)
        .orElseThrow(() -> new AssertionError(name(host) + " did not answer '" + request + "'"));
  }

  /** Sends an operator's call, and returns its outcome if it did not succeed. */
  Optional<String> call(int host, String request) {
    String reply = ask(host, request);
    if (reply.equals(MetadataHost.OK)) {
      return Optional.empty();
    }
    monitor.count("operator calls that did not succeed at once");
    monitor.print("  " + name(host) + " answered '" + request + "' with " + reply);
    return Optional.of(reply);
  }

  /** Repeats an operator's call on the group's current leader until it succeeds. */
  void callLeader(String group, String request) throws IOException, InterruptedException {
    monitor.await(
        "'" + request + "'",
        () -> {
          OptionalInt leader = leader(group);
          return leader.isEmpty() ? Optional.of("no leader") : call(leader.getAsInt(), request);
        });
  }

  Report status(int host) {
    Report status = Report.parse(ask(host, "status"));
    Report before = Objects.requireNonNullElse(lastStatus.put(host, status), Report.parse(""));
    monitor.count("snapshots taken", status.number("snapshots") - before.number("snapshots"));
    monitor.count("snapshots restored", status.number("restores") - before.number("restores"));
    status
        .values()
        .forEach(
            (name, value) -> {
              if ((name.equals("halted") || name.endsWith(".diverged")) && !value.isEmpty()) {
                throw new AssertionError(name(host) + " reports " + name + "=" + value);
              }
            });
    return status;
  }

  /** Returns the responsive host that leads the group in the highest term, if any. */
  OptionalInt leader(String group) {
    OptionalInt leader = OptionalInt.empty();
    long highestTerm = 0;
    for (int host : responsive) {
      Report status = status(host);
      if (status.text(group + ".role").equals("LEADER")
          && status.number(group + ".term") > highestTerm) {
        leader = OptionalInt.of(host);
        highestTerm = status.number(group + ".term");
      }
    }
    return leader;
  }

  /** Waits until every group has exactly its expected voters, and all of them are healthy. */
  void awaitHealthy() throws IOException, InterruptedException {
    monitor.await("all replicas to be healthy", this::findUnhealthyReplica);
    placement.forEach(
        (group, hosts) -> {
          for (int host : hosts) {
            String now = lastStatus.get(host).text(group + ".incarnation");
            String before = incarnations.put(new Replica(group, host), now);
            if (before != null && !before.equals(now)) {
              throw new AssertionError(
                  name(host) + " rebuilt group " + group + " without an injected cause");
            }
          }
        });
  }

  private Optional<String> findUnhealthyReplica() {
    for (int host = 0; host < HOSTS; host++) {
      Report status = status(host);
      for (String group : GROUPS) {
        Set<Integer> hosts = placement.get(group);
        boolean isAsExpected =
            hosts.contains(host)
                ? status.text(group + ".listedAs").equals("VOTER")
                    && status.number(group + ".members") == hosts.size()
                    && status.number(group + ".level") == 3
                    && status.text(group + ".trouble").isEmpty()
                : status.text(group + ".role").isEmpty();
        if (!isAsExpected || !status.text("corrupt").isEmpty()) {
          return Optional.of(
              "group "
                  + group
                  + " belongs on hosts "
                  + hosts.stream().map(this::name).toList()
                  + ", and "
                  + name(host)
                  + " reports "
                  + status.values());
        }
      }
    }
    return Optional.empty();
  }

  /** Checks that all replicas of the group have the same state at a new log index. */
  void requireEqualStates(String group) throws IOException, InterruptedException {
    monitor.await("state hashes of group " + group + " at one index", () -> compareStates(group));
    monitor.count("state comparisons");
  }

  private Optional<String> compareStates(String group) {
    int leader = leader(group).orElse(-1);
    if (!placement.get(group).contains(leader)) {
      return Optional.of("no leader");
    }
    // The leader goes last, because its call appends the entry at which all replicas hash.
    String request =
        "start-hash " + group + " " + lastStatus.get(leader).number(group + ".lastIndex");
    hostsOf(group).stream().filter(host -> host != leader).forEach(host -> ask(host, request));
    ask(leader, request);
    Map<String, Report> hashes = new TreeMap<>();
    hostsOf(group)
        .forEach(host -> hashes.put(name(host), Report.parse(ask(host, "await-hash " + group))));
    long index = hashes.get(name(leader)).number("index");
    if (index == 0 || hashes.values().stream().anyMatch(hash -> hash.number("index") != index)) {
      return Optional.of(hashes.toString());
    }
    if (Set.copyOf(hashes.values()).size() > 1) {
      throw new AssertionError(
          "equal states: the replicas of group " + group + " differ: " + hashes);
    }
    return Optional.empty();
  }

  /** Returns the files under a directory, sorted. A running host may delete some meanwhile. */
  static Stream<File> filesUnder(Path directory) {
    File[] children = directory.toFile().listFiles();
    return children == null
        ? Stream.empty()
        : Stream.of(children)
            .sorted()
            .flatMap(child -> child.isDirectory() ? filesUnder(child.toPath()) : Stream.of(child));
  }

  /**
   * Returns the host's disk use, without RocksDB's diagnostic logs, which rotate only at 16 MiB.
   */
  long diskBytes(int host) {
    return filesUnder(data(host))
        .filter(file -> !file.getName().startsWith("LOG"))
        .mapToLong(File::length)
        .sum();
  }

  /** Prints each host's last status, and makes the hosts write their threads to their logs. */
  void printDiagnostics() {
    lastStatus.forEach((host, status) -> monitor.print(name(host) + ": " + status.values()));
    for (int host : responsive) {
      if (nodes.process(host).isAlive()) {
        nodes.process(host).ask("threads", Duration.ofSeconds(5));
      }
    }
  }

  @Override
  public void close() throws IOException {
    closed = true;
    clientTransport.close();
    processes.close();
    for (int host = 0; host < HOSTS; host++) {
      LocalCluster.wipe(temporaryDirectory(host));
    }
  }
}
