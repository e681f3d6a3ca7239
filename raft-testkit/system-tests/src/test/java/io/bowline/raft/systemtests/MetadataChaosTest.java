package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftException;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.systemtests.MetadataFaults.Kind;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Runs the RocksDB metadata service on five processes under autopilot, and injects every kind of
/// [`fault`][MetadataFaults.Kind] in shuffled rounds. A round consists of episodes of up to three
/// overlapping faults. The [MetadataWorkload]s check their calls throughout. After each episode,
/// every replica must heal without an operator, all groups must have equal states, and the
/// resources are sampled. Meanwhile, [MetadataGroups] creates and destroys further groups, and
/// [MetadataArchive] runs an archiver. Needs `openssl` and `kill`, and omits the read errors
/// without `strace`.
///
/// The system properties are:
///
/// - `bowline.chaos.seconds`: how long to run; at least one round runs.
/// - `bowline.chaos.seed`: selects the faults and their hosts, but not their timing.
/// - `bowline.chaos.faults`: a comma-separated list of kinds, to inject only those.
/// - `bowline.chaos.voters`: the voters of each group, by default 3; 0 for all listed hosts.
@Tag("long")
@Isolated
class MetadataChaosTest {
  private static final int HOSTS = 5;
  private static final int MAX_OVERLAPPING_FAULTS = 3;

  /// Shorter than a long episode, so that autopilot drops silent hosts that are not listed.
  private static final Duration DROP_AFTER = Duration.ofSeconds(45);

  /// Outlasts the clients' timeout, which causes unknown outcomes, and makes doctor run.
  private static final Duration LONG_OVERLAP = MetadataCluster.MAX_UNDIAGNOSED.plusSeconds(10);

  /// The run proves nothing unless each of these counts is positive.
  private static final List<String> REQUIRED_WORK =
      List.of(
          "calls in linearizable histories",
          "acknowledged puts seen exactly once",
          "timers fired once and not early",
          "changes watched without a gap",
          "changes equal in a directory's watch",
          "listings equal to the watched changes",
          "calls that had to succeed",
          "state comparisons",
          "writes read back from created groups",
          "restores equal to a checkpoint",
          "leaderships held by a fault's host");

  private final Duration duration =
      Duration.ofSeconds(Long.parseLong(System.getProperty("bowline.chaos.seconds", "90")));
  private final long seed =
      Long.parseLong(
          System.getProperty(
              "bowline.chaos.seed", Integer.toString(new Random().nextInt(1_000_000))));
  private final List<Kind> kinds = parseKinds(System.getProperty("bowline.chaos.faults", ""));
  private final Map<String, MetadataWorkload> workloads = new TreeMap<>();
  private final ResourceTrend heap = new ResourceTrend("heap KiB", 6 << 10, 128 << 10);
  private final ResourceTrend threads = new ResourceTrend("threads", 10, 300);
  private final ResourceTrend descriptors = new ResourceTrend("descriptors", 20, 500);
  private final ResourceTrend disk = new ResourceTrend("disk KiB", 3 << 10, 64 << 10);
  private final List<ResourceTrend> trends = List.of(heap, threads, descriptors, disk);

  /// Runs the test without JUnit. The exit code is 1 if it fails.
  @SuppressWarnings("JUnitMethodInvoked") // runs a test outside JUnit on purpose
  public static void main(String[] args) throws IOException {
    new MetadataChaosTest().serviceStaysCorrectUnderAllFaults();
  }

  private static List<Kind> parseKinds(String names) {
    return names.isEmpty()
        ? Stream.of(Kind.values())
            .filter(kind -> !kind.failsReads() || Strace.isInstalled())
            .toList()
        : Stream.of(names.split(",", -1)).map(Kind::valueOf).distinct().toList();
  }

  @Test
  @Timeout(value = 30, unit = TimeUnit.DAYS) // Each step has a limit of its own.
  void serviceStaysCorrectUnderAllFaults() throws IOException {
    ChaosMonitor monitor = new ChaosMonitor();
    int voters = Integer.getInteger("bowline.chaos.voters", 3);
    try (MetadataCluster cluster =
        new MetadataCluster("metadata-" + seed, HOSTS, voters, DROP_AFTER, monitor)) {
      String where = "-Dbowline.chaos.seed=" + seed + ", logs and data in " + cluster.directory();
      monitor.print("running for " + duration.toSeconds() + " s with " + where);
      try (MetadataArchive archive = new MetadataArchive(cluster, monitor)) {
        run(cluster, archive, monitor);
      } catch (Exception | AssertionError e) {
        monitor.fail(e);
      } finally {
        workloads.values().forEach(MetadataWorkload::close);
      }
      cluster.report(where);
      trends.forEach(trend -> System.out.println(trend.summary()));
    }
  }

  private void run(MetadataCluster cluster, MetadataArchive archive, ChaosMonitor monitor)
      throws IOException, InterruptedException, RaftException {
    Random random = new Random(seed);
    cluster.bootstrap(IntStream.range(0, HOSTS).boxed().toList());
    for (String group : MetadataCluster.GROUPS) {
      workloads.put(group, new MetadataWorkload(group, cluster, monitor));
      workloads.get(group).start(random);
    }
    verifyService(cluster, monitor);
    archive.startArchiver();
    MetadataGroups groups = new MetadataGroups(cluster, monitor);
    groups.createFirstGroups();
    cluster.awaitHealthy();
    archive.awaitCurrent();
    sampleResources(cluster);

    MetadataFaults faults = new MetadataFaults(cluster, workloads, groups, archive, monitor);
    List<Kind> round = new ArrayList<>();
    boolean isFirstRoundOver = false;
    while (!isFirstRoundOver || monitor.elapsed().compareTo(duration) < 0) {
      if (round.isEmpty()) {
        round.addAll(kinds);
        Collections.shuffle(round, random);
      }
      // The first round has the fewest episodes, so that a short run has all kinds.
      int size =
          isFirstRoundOver ? random.nextInt(MAX_OVERLAPPING_FAULTS) + 1 : MAX_OVERLAPPING_FAULTS;
      List<Kind> episode = takeEpisode(round, size);
      // The first episode with a host that stays down is long, so that a short run tests doctor.
      boolean isLong = random.nextInt(5) == 0 || (episode.contains(Kind.KILL) && !isFirstRoundOver);
      Duration overlap = Duration.ofSeconds(random.nextInt(15));
      isFirstRoundOver |= round.isEmpty();
      faults.runEpisode(episode, isLong ? LONG_OVERLAP : overlap, random.nextLong());
      verifyService(cluster, monitor);
      groups.verify();
      archive.awaitCurrent();
      for (String group : MetadataArchive.GROUPS) {
        archive.add(workloads.get(group).checkpoint());
      }
      sampleResources(cluster);
      monitor.print(
          "  recovered; CPU time %d s, %d puts checked, %s"
              .formatted(
                  cluster.cpuTime().toSeconds(),
                  monitor.countOf("acknowledged puts seen exactly once"),
                  trends.stream().map(ResourceTrend::latest).collect(Collectors.joining(", "))));
    }

    workloads.values().forEach(MetadataWorkload::stopWriting);
    Map<String, String> finalHashes = new TreeMap<>();
    for (String group : MetadataCluster.GROUPS) {
      workloads.get(group).finish();
      finalHashes.put(group, cluster.requireEqualStates(group));
    }
    archive.verifyRestores(finalHashes);
    cluster.awaitHealthy();
    groups.verify();
    REQUIRED_WORK.forEach(check -> assertThat(monitor.countOf(check)).as(check).isPositive());
    if (kinds.size() > MAX_OVERLAPPING_FAULTS) { // An episode with a rebuild destroys no group.
      assertThat(monitor.countOf("groups destroyed")).as("groups destroyed").isPositive();
    }
    if (kinds.contains(Kind.KILL)) {
      assertThat(monitor.countOf("broken hosts that doctor named")).as("diagnoses").isPositive();
    }
    if (kinds.contains(Kind.FULL_DISK) && kinds.contains(Kind.FLIP_BIT_WHILE_STOPPED)) {
      assertThat(monitor.countOf("snapshots taken")).as("snapshots taken").isPositive();
      assertThat(monitor.countOf("snapshots restored")).as("snapshots restored").isPositive();
    }
  }

  /// Removes the next faults from the round, skipping any second one that destroys data.
  private static List<Kind> takeEpisode(List<Kind> round, int size) {
    List<Kind> episode = new ArrayList<>();
    for (Kind kind : round) {
      if (episode.size() < size
          && !(kind.destroysData() && episode.stream().anyMatch(Kind::destroysData))) {
        episode.add(kind);
      }
    }
    round.removeAll(episode);
    return episode;
  }

  private void verifyService(MetadataCluster cluster, ChaosMonitor monitor)
      throws IOException, InterruptedException {
    Map<String, ChaosMonitor.Condition> progress = new TreeMap<>();
    workloads.forEach((group, workload) -> progress.put(group, workload.progress()));
    cluster.awaitHealthy();
    for (String group : MetadataCluster.GROUPS) {
      monitor.await("group " + group + " to serve", progress.get(group));
      workloads.get(group).awaitWatchers();
      cluster.requireEqualStates(group);
    }
  }

  private void sampleResources(MetadataCluster cluster) {
    Report used = Report.parse(cluster.ask(MetadataCluster.LONG_LIVED_HOST, "resources"));
    heap.add(used.number("heapBytes") >> 10);
    threads.add(used.number("threads"));
    descriptors.add(used.number("descriptors"));
    disk.add(IntStream.range(0, HOSTS).mapToLong(cluster::diskBytes).max().orElseThrow() >> 10);
  }
}
