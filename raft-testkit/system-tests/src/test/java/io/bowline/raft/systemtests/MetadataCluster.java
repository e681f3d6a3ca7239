package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.ChaosMonitor.unless;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.examples.recipes.MetadataApi;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.host.autopilot.HostList;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Collection;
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
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A [ChaosCluster] of [MetadataHost]s, as its operator sees it. The operator bootstraps it, and
/// then only starts processes and edits the list of hosts. This class knows where each replica
/// should be, and fails the run if:
///
/// - a process exits, a replica halts or diverges, or a replica is replaced, unless a fault has
///   announced that;
/// - a host has been broken for a minute, and `doctor` does not name it.
///
/// Not thread-safe, except for [#directory] and [#hasHadMajoritySince].
final class MetadataCluster implements AutoCloseable {
  /// This host is never restarted by a fault, so that a leak has the whole run to show.
  static final int LONG_LIVED_HOST = 0;

  static final String ROOT_GROUP = MetadataHost.ROOT_GROUP;
  static final String SPARSE_GROUP = "sparse";
  static final List<String> BUSY_GROUPS = List.of(ROOT_GROUP, "busy");
  static final List<String> GROUPS = List.of(ROOT_GROUP, "busy", SPARSE_GROUP);

  static final Duration MAX_UNDIAGNOSED = Duration.ofMinutes(1);

  /// Allows for several elections on a busy machine.
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(40);

  private static final String CLIENT_IDENTITY = "client/chaos";
  private static final String ADMIN_IDENTITY = "admin/operator";

  private record Replica(String group, int host) {}

  final ProxyNetwork network;
  private final ChaosMonitor monitor;
  private final int voters;
  private final Duration dropAfter;
  private final ChaosCluster processes;
  private final ProcessCluster nodes;
  private final OpenSslCa ca;
  private final Tls clientTls;
  private final GrpcClientTransport clientTransport;
  private List<Integer> listed = List.of();

  /// The groups that must be healthy: [#GROUPS], and those that were added.
  private final SortedSet<String> groups = new TreeSet<>(GROUPS);

  /// The voters that each group may have had since the cluster was last healthy.
  private final Map<String, Set<List<Integer>>> possibleVoters = new HashMap<>();

  /// The last known incarnations. A fault removes those that it is going to replace.
  private final Map<Replica, String> incarnations = new HashMap<>();

  /// The last status of each host's current process.
  private final Map<Integer, Report> lastStatus = new TreeMap<>();

  /// The hosts that have been started and not retired. Each belongs in the root group.
  private final SortedSet<Integer> deployed = new TreeSet<>();

  /// The hosts that are neither stopped nor paused.
  private final SortedSet<Integer> responsive = new TreeSet<>();

  /// The hosts that do not count towards a healthy majority, because of a fault.
  private final Set<Integer> impaired = new HashSet<>();

  /// The impaired hosts whose fault has ended. They count again as soon as they serve.
  private final Set<Integer> recovering = new HashSet<>();

  /// The replicas that a fault has destroyed, and that are not replaced yet. Their host may seem
  /// healthy, because only a group's leader can tell it that a replica is missing.
  private final Set<Replica> lost = new HashSet<>();

  /// Has an entry for each group that has a healthy majority now.
  private final Map<String, Long> majoritySinceNanos = new ConcurrentHashMap<>();

  /// Since when each host has been broken, or when `doctor` last named it.
  private final Map<Integer, Long> undiagnosedSinceNanos = new TreeMap<>();

  private Duration endedCpuTime = Duration.ZERO;
  private volatile long crashingPid;
  private volatile boolean closed;

  /// Creates a cluster without starting a host.
  ///
  /// @param size the number of hosts that get an address and a certificate
  /// @param voters the voters of each group, or 0 for all listed hosts
  MetadataCluster(String name, int size, int voters, Duration dropAfter, ChaosMonitor monitor)
      throws IOException {
    this.monitor = monitor;
    this.voters = voters;
    this.dropAfter = dropAfter;
    network = new ProxyNetwork(Ports.freeForLongRun(size));
    processes = new ChaosCluster(name, MetadataHost.class, "real", network, this::options);
    nodes = processes.nodes;
    ca = new OpenSslCa(directory().resolve("certificates"), MetadataHost.CLUSTER);
    issueCertificates(90);
    ca.issue(ADMIN_IDENTITY);
    clientTls = OpenSslCa.tls(ca.directory().resolve(CLIENT_IDENTITY));
    clientTransport = GrpcClientTransport.builder().tls(clientTls).build();
  }

  private List<String> options(int host) {
    return List.of(
        "-Xmx192m",
        "-XX:+UnlockDiagnosticVMOptions",
        "-XX:-BytecodeVerificationRemote", // Saves CPU time at each start.
        "-XX:+ExitOnOutOfMemoryError",
        "-Xlog:disable", // The JVM would log to stdout, which carries the replies.
        "-Xlog:all=warning:stderr",
        "-XX:ErrorFile=" + directory().resolve("jvm-crash-%p.log"),
        "-Dbowline.log=INFO",
        "-Djava.io.tmpdir=" + temporaryDirectory(host),
        "tls=" + ca.directory().resolve("node/" + name(host)),
        "hosts=" + hostsFile(host),
        "voters=" + voters,
        "dropAfterSeconds=" + dropAfter.toSeconds());
  }

  /// Lists and starts these hosts, forms the root group, and creates the other groups.
  void bootstrap(List<Integer> hosts) throws IOException, InterruptedException {
    list(hosts);
    for (int host : hosts) {
      start(host);
    }
    awaitOpen(hosts);
    monitor.await("the bootstrap", () -> call(hosts.getFirst(), "bootstrap " + ROOT_GROUP));
    for (String group : GROUPS) {
      if (!group.equals(ROOT_GROUP)) {
        monitor.await("group " + group, () -> call(hosts.getFirst(), "create " + group));
      }
    }
    awaitHealthy();
  }

  /// Announces that a group has been created.
  void addGroup(String group) {
    groups.add(group);
    possibleVoters.put(group, new HashSet<>(Set.of(votersOf(group))));
  }

  /// Announces that a group is going to be destroyed.
  void removeGroup(String group) {
    groups.remove(group);
    possibleVoters.remove(group);
    incarnations.keySet().removeIf(replica -> replica.group().equals(group));
  }

  /// Gives every host a new list of hosts.
  void list(List<Integer> hosts) throws IOException {
    listed = hosts.stream().sorted().toList();
    monitor.print("  listing " + names(listed));
    for (String group : groups) {
      possibleVoters.computeIfAbsent(group, _ -> new HashSet<>()).add(votersOf(group));
    }
    incarnations
        .keySet()
        .removeIf(replica ->
            !replica.group().equals(ROOT_GROUP)
                && !votersOf(replica.group()).contains(replica.host()));
    updateMajorities();
    for (int host = 0; host < size(); host++) {
      writeList(host, "");
    }
  }

  /// Replaces a host's file with the current list, followed by the given text.
  void writeList(int host, String suffix) throws IOException {
    String list =
        listed.stream()
            .map(one -> name(one) + "=" + address(one) + "\n")
            .collect(Collectors.joining());
    Path next = Files.writeString(directory().resolve("next.hosts"), list + suffix);
    Files.move(next, hostsFile(host), StandardCopyOption.ATOMIC_MOVE);
  }

  private Path hostsFile(int host) {
    return directory().resolve(name(host) + ".hosts");
  }

  List<Integer> listed() {
    return listed;
  }

  int size() {
    return nodes.size();
  }

  private String names(Collection<Integer> hosts) {
    return hosts.stream().map(this::name).collect(Collectors.joining(","));
  }

  /// Returns the directory that has the logs, the data and the certificates.
  Path directory() {
    return data(0).getParent();
  }

  Path data(int host) {
    return nodes.data(host);
  }

  /// A killed process leaves its unpacked native libraries here.
  private Path temporaryDirectory(int host) {
    return directory().resolve(name(host) + ".tmp");
  }

  String name(int host) {
    return nodes.name(host);
  }

  long pid(int host) {
    return nodes.process(host).pid();
  }

  String address(int host) {
    return nodes.addresses().get(host);
  }

  RaftClientBuilder<Command, Result> clientBuilder(String group) {
    return RaftClient.builder()
        .cluster(ClusterId.of(MetadataHost.CLUSTER))
        .group(GroupId.of(group))
        .commands(MetadataApi.COMMANDS)
        .replies(MetadataApi.RESULTS)
        .addresses(nodes.addresses())
        .timeout(CLIENT_TIMEOUT)
        .attemptTimeout(MetadataHost.ELECTION_TIMEOUT)
        .standby(false) // Saves a TLS handshake for each client and host.
        .transport(clientTransport);
  }

  /// Returns the hosts that should vote in the group under the current list.
  List<Integer> votersOf(String group) {
    Map<NodeId, HostList.Host> hosts = new TreeMap<>();
    listed.forEach(host -> hosts.put(NodeId.of(name(host)), new HostList.Host(address(host), "")));
    Set<NodeId> chosen = new HostList(hosts, voters, 0).votersOf(GroupId.of(group));
    return listed.stream().filter(host -> chosen.contains(NodeId.of(name(host)))).toList();
  }

  /// Returns the hosts that should have a replica of the group.
  private List<Integer> hostsOf(String group) {
    return group.equals(ROOT_GROUP) ? List.copyOf(deployed) : votersOf(group);
  }

  /// Replaces the key and the certificate of every host and of the clients.
  void issueCertificates(int days) throws IOException {
    for (int host = 0; host <= size(); host++) {
      String identity = host < size() ? "node/" + name(host) : CLIENT_IDENTITY;
      ca.issue(identity, MetadataHost.CLUSTER + "/" + identity, days);
    }
  }

  long clientCertificateDays() {
    return Math.round(clientTls.daysLeft());
  }

  void start(int host) throws IOException {
    ProcessCluster.wipe(temporaryDirectory(host));
    Files.createDirectories(temporaryDirectory(host));
    Files.createDirectories(data(host));
    nodes.start(host);
    deployed.add(host);
    lastStatus.remove(host);
    responsive.add(host);
    monitor.count("process starts");
    NodeProcess process = nodes.process(host);
    var _ =
        ProcessHandle.of(process.pid())
            .map(ProcessHandle::onExit)
            .orElseGet(() -> CompletableFuture.completedFuture(null))
            .thenRun(() -> {
              if (!closed && !process.wasKilled() && process.pid() != crashingPid) {
                monitor.fail(
                    new AssertionError(
                        name(host) + " exited without an injected cause: see " + nodes.log(host)));
              }
            });
  }

  void kill(int host) throws IOException, InterruptedException {
    prepareForExit(host);
    nodes.process(host).kill();
    awaitExit(host);
  }

  /// Kills a host, and expects autopilot to drop it once it is no longer listed.
  void retire(int host) throws IOException, InterruptedException {
    kill(host);
    deployed.remove(host);
  }

  /// Ends the host's process when it applies the group's next put, before it can reply.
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
    impair(host);
    responsive.remove(host);
    endedCpuTime = endedCpuTime.plus(cpuTime(nodes.process(host).pid()));
  }

  /// Returns the CPU time of this process and of all hosts so far. No host may be paused.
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
    impair(host);
    responsive.remove(host);
    nodes.process(host).pause();
  }

  void resume(int host) {
    nodes.process(host).resume();
    responsive.add(host);
  }

  /// Stops counting the host towards a healthy majority. Call it before the fault begins.
  void impair(int host) {
    impaired.add(host);
    recovering.remove(host);
    updateMajorities();
  }

  /// Announces the end of the host's fault.
  void expectRecovery(int host) {
    recovering.add(host);
  }

  private void updateMajorities() {
    possibleVoters.forEach((group, choices) -> {
      if (choices.stream().allMatch(hosts -> isMostlyHealthy(group, hosts))) {
        majoritySinceNanos.putIfAbsent(group, System.nanoTime());
      } else {
        majoritySinceNanos.remove(group);
      }
    });
  }

  private boolean isMostlyHealthy(String group, List<Integer> hosts) {
    long unhealthy =
        hosts.stream()
            .filter(host -> impaired.contains(host) || lost.contains(new Replica(group, host)))
            .count();
    return 2 * unhealthy < hosts.size();
  }

  boolean hasMajority(String group) {
    return majoritySinceNanos.containsKey(group);
  }

  /// Whether most of the group's voters have been healthy from that time until now.
  boolean hasHadMajoritySince(String group, long nanos) {
    Long since = majoritySinceNanos.get(group);
    return since != null && nanos - since >= 0;
  }

  /// Kills a host, and deletes its directory and databases. Returns its old incarnations.
  Set<String> wipe(int host) throws IOException, InterruptedException {
    kill(host);
    ProcessCluster.wipe(data(host));
    return expectNewReplicas(host);
  }

  /// Announces that the host's replicas get new incarnations, and returns the old ones.
  Set<String> expectNewReplicas(int host) {
    groups.forEach(group -> lost.add(new Replica(group, host)));
    return groups.stream()
        .map(group -> incarnations.remove(new Replica(group, host)))
        .filter(Objects::nonNull)
        .collect(Collectors.toSet());
  }

  boolean hasAnyIncarnation(Set<String> candidates) {
    return incarnations.values().stream().anyMatch(candidates::contains);
  }

  /// Sends a request and returns the reply. A starting host replies once it listens.
  String ask(int host, String request) {
    return nodes
        .process(host)
        .ask(request, ChaosMonitor.TIMEOUT)
        .orElseThrow(() -> new AssertionError(name(host) + " did not answer '" + request + "'"));
  }

  /// Sends an operator's call, and returns its outcome if it did not succeed.
  Optional<String> call(int host, String request) {
    String reply = ask(host, request);
    if (reply.equals(MetadataHost.OK)) {
      return Optional.empty();
    }
    monitor.count("operator calls that did not succeed at once");
    monitor.print("  " + name(host) + " answered '" + request + "' with " + reply);
    return Optional.of(reply);
  }

  Report status(int host) {
    Report status = Report.parse(ask(host, "status"));
    Report before = Objects.requireNonNullElse(lastStatus.put(host, status), Report.parse(""));
    monitor.count("snapshots taken", status.number("snapshots") - before.number("snapshots"));
    monitor.count("snapshots restored", status.number("restores") - before.number("restores"));
    status
        .values()
        .forEach((name, value) -> {
          if ((name.equals("halted") || name.endsWith(".diverged")) && !value.isEmpty()) {
            throw new AssertionError(name(host) + " reports " + name + "=" + value);
          }
        });
    return status;
  }

  /// Returns the responsive host that leads the group in the highest term, if any.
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

  /// Lets time pass, and keeps checking the hosts meanwhile.
  void observe(Duration duration) throws IOException, InterruptedException {
    Duration end = monitor.elapsed().plus(duration);
    do {
      checkHosts();
      Thread.sleep(1_000);
    } while (monitor.elapsed().compareTo(end) < 0);
  }

  /// Reads each host's status, and runs `doctor` if one has been broken for too long.
  private void checkHosts() {
    undiagnosedSinceNanos.keySet().retainAll(deployed);
    for (int host : deployed) {
      if (defect(host).isPresent()) {
        undiagnosedSinceNanos.putIfAbsent(host, System.nanoTime());
      } else {
        undiagnosedSinceNanos.remove(host);
        Report status = lastStatus.get(host);
        lost.removeIf(
            one -> one.host() == host && status.text(one.group() + ".isMember").equals("true"));
        if (recovering.remove(host)) {
          impaired.remove(host);
        }
        updateMajorities();
      }
    }
    List<Integer> overdue =
        undiagnosedSinceNanos.entrySet().stream()
            .filter(since -> System.nanoTime() - since.getValue() > MAX_UNDIAGNOSED.toNanos())
            .map(Map.Entry::getKey)
            .toList();
    if (!overdue.isEmpty()) {
      requireDiagnosis(overdue);
    }
  }

  /// Returns what is wrong with a host according to its own status, or empty if nothing is.
  private Optional<String> defect(int host) {
    if (!responsive.contains(host)) {
      return Optional.of(name(host) + " does not run");
    }
    Report status = status(host);
    return status.values().entrySet().stream()
        .filter(value -> value.getKey().matches("corrupt|.*\\.(trouble|failures)"))
        .filter(value -> !value.getValue().isEmpty())
        .map(value -> name(host) + " reports " + value)
        .findFirst()
        .or(() -> unless(status.text("open").equals("true"), name(host) + " is opening"));
  }

  private void requireDiagnosis(List<Integer> broken) {
    String findings = BowlineCli.run(connect("doctor")).output();
    monitor.print(
        "  doctor, because of " + names(broken) + ":\n" + findings.indent(20).stripTrailing());
    if (!findings.contains("nodes that answer: " + responsive.size())) {
      return; // The machine is too busy, which proves nothing. The next check tries again.
    }
    for (int host : broken) {
      // The host must be the subject of a finding, and an earlier repair is no defect.
      String pattern = "- (" + name(host) + "|" + address(host) + ")\\b(?! has repaired).*";
      if (findings.lines().anyMatch(line -> line.matches(pattern))) {
        monitor.count("broken hosts that doctor named");
      } else {
        defect(host)
            .ifPresent(defect -> {
              throw new AssertionError("doctor: " + defect + ", but no finding names it");
            });
      }
      undiagnosedSinceNanos.remove(host);
    }
  }

  /// Returns the given arguments of `bowline`, followed by those that reach this cluster.
  String[] connect(String... command) {
    String addresses = deployed.stream().map(this::address).collect(Collectors.joining(","));
    String tls = ca.directory().resolve(ADMIN_IDENTITY).toString();
    return Stream.concat(Stream.of(command), Stream.of("--tls", tls, "--nodes", addresses))
        .toArray(String[]::new);
  }

  /// Waits until the hosts have opened their directories and groups.
  void awaitOpen(List<Integer> hosts) throws IOException, InterruptedException {
    for (int host : hosts) {
      monitor.await(
          name(host) + " to open",
          () -> unless(status(host).text("open").equals("true"), "it has not"));
    }
  }

  /// Waits for what a readiness probe checks: that the host serves in the root group.
  void awaitReady(int host) throws IOException, InterruptedException {
    monitor.await(
        name(host) + " to be ready",
        () -> {
          Report status = status(host);
          return unless("".equals(status.values().get(ROOT_GROUP + ".trouble")), status);
        });
    lost.removeIf(replica -> replica.host() == host); // Readiness must imply that it has them.
    impaired.remove(host);
    updateMajorities();
  }

  /// Waits until every group has exactly its expected members, and all of them are healthy.
  void awaitHealthy() throws IOException, InterruptedException {
    monitor.await("all replicas to be healthy", this::findUnhealthyReplica);
    for (String group : groups) {
      possibleVoters.get(group).retainAll(Set.of(votersOf(group)));
      for (int host : hostsOf(group)) {
        String now = lastStatus.get(host).text(group + ".incarnation");
        String before = incarnations.put(new Replica(group, host), now);
        if (before != null && !before.equals(now)) {
          throw new AssertionError(
              name(host) + " rebuilt group " + group + " without an injected cause");
        }
      }
    }
    impaired.clear();
    lost.clear();
    updateMajorities();
  }

  private Optional<String> findUnhealthyReplica() {
    checkHosts();
    responsive.forEach(this::repeatFailedBackups);
    for (int host : deployed) {
      Optional<String> problem = defect(host).or(() -> findMisplacedReplica(host));
      if (problem.isPresent()) {
        return problem;
      }
    }
    return Optional.empty();
  }

  /// A node reports a failed backup until another one succeeds (health.md, "Failing work").
  private void repeatFailedBackups(int host) {
    for (String group : GROUPS) {
      if (lastStatus.get(host).text(group + ".failures").matches("(.*;)?backup:.*")
          && call(host, "backup " + group).isEmpty()) {
        monitor.count("failed backups that were repeated");
      }
    }
  }

  private Optional<String> findMisplacedReplica(int host) {
    Report status = lastStatus.get(host);
    for (String group : groups) {
      String members = names(hostsOf(group));
      String voting = names(votersOf(group));
      boolean isAsExpected =
          hostsOf(group).contains(host)
              ? status.text(group + ".isMember").equals("true")
                  && status.text(group + ".members").equals(members)
                  && status.text(group + ".voters").equals(voting)
                  && status.number(group + ".level") == Membership.FEATURE_LEVEL
              : status.text(group + ".role").isEmpty();
      if (!isAsExpected) {
        return Optional.of(
            "group %s belongs on %s with the voters %s, and %s reports %s"
                .formatted(group, members, voting, name(host), status.values()));
      }
    }
    return Optional.empty();
  }

  /// Checks that all replicas have the same state at a new log index, and returns its hash.
  String requireEqualStates(String group) throws IOException, InterruptedException {
    Map<String, Report> hashes = new TreeMap<>();
    monitor.await(
        "state hashes of group " + group + " at one index", () -> compareStates(group, hashes));
    monitor.count("state comparisons");
    return hashes.values().iterator().next().text("hash");
  }

  private Optional<String> compareStates(String group, Map<String, Report> hashes) {
    int leader = leader(group).orElse(-1);
    if (!hostsOf(group).contains(leader)) {
      return Optional.of("no leader");
    }
    // The leader goes last, because its call appends the entry at which all replicas hash.
    String request =
        "start-hash " + group + " " + lastStatus.get(leader).number(group + ".lastIndex");
    hostsOf(group).stream().filter(host -> host != leader).forEach(host -> ask(host, request));
    ask(leader, request);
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

  /// Returns the files under a directory, sorted. A running host may delete some meanwhile.
  static Stream<File> filesUnder(Path directory) {
    File[] children = directory.toFile().listFiles();
    return children == null
        ? Stream.empty()
        : Stream.of(children)
            .sorted()
            .flatMap(child -> child.isDirectory() ? filesUnder(child.toPath()) : Stream.of(child));
  }

  /// Returns the host's disk use, without RocksDB's diagnostic logs, which rotate only at 16 MiB.
  long diskBytes(int host) {
    return filesUnder(data(host))
        .filter(file -> !file.getName().startsWith("LOG"))
        .mapToLong(File::length)
        .sum();
  }

  /// Prints the counts and the result of the run, and throws its first failure, if any.
  void report(String where) {
    Optional<Throwable> failure = monitor.failure();
    Thread.interrupted(); // A failure interrupts this thread.
    monitor.counts().forEach((event, count) -> System.out.printf("%,10d  %s%n", count, event));
    if (failure.isPresent()) {
      printDiagnostics();
      monitor.print("FAILED: " + failure.get().getMessage());
      throw new AssertionError(failure.get().getMessage() + " (" + where + ")", failure.get());
    }
    monitor.print("PASSED in " + cpuTime().toSeconds() + " s of CPU time with " + where);
  }

  /// Prints each host's last status, and makes the hosts write their threads to their logs.
  private void printDiagnostics() {
    lastStatus.forEach(
        (host, status) -> monitor.print(name(host) + ": " + new TreeMap<>(status.values())));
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
    for (int host = 0; host < size(); host++) {
      ProcessCluster.wipe(temporaryDirectory(host));
    }
  }
}
