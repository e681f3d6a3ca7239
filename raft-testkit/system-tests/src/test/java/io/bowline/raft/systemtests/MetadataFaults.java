package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.ChaosMonitor.unless;

import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/// Injects overlapping faults into a healthy [MetadataCluster]. Each fault of an episode hits other
/// hosts. A fault ends when its cause does: a process restarts, a link returns, or space is freed.
/// Nothing here repairs a replica, so the cluster must heal by itself.
final class MetadataFaults {
  enum Kind {
    /// A leader dies between committing a put and replying, so that its client must retry.
    CRASH_BEFORE_REPLY,
    KILL,
    PAUSE,
    /// One or two hosts are split from the others.
    PARTITION,
    LONG_ROUND_TRIPS,
    FLIP_BIT_WHILE_RUNNING,
    FLIP_BIT_WHILE_STOPPED,
    CORRUPT_DATABASE,
    UNREADABLE_LOG,
    UNREADABLE_DATABASE,
    FULL_DISK,
    FULL_DATABASE,
    /// A volume has room for 0.5 to 2.5 times its databases, besides the fixed reserves.
    TIGHT_VOLUME,
    KILL_ARCHIVER,
    WIPE_HOST,
    /// The list gains or loses hosts, and one host may get an invalid file at first.
    EDIT_HOSTS,
    RENEW_CERTIFICATES;

    /// An episode has at most one such fault, because two could destroy a majority.
    boolean destroysData() {
      return failsReads()
          || Set.of(FLIP_BIT_WHILE_RUNNING, FLIP_BIT_WHILE_STOPPED, CORRUPT_DATABASE, WIPE_HOST)
              .contains(this);
    }

    boolean failsReads() {
      return this == UNREADABLE_LOG || this == UNREADABLE_DATABASE;
    }

    boolean restartsHost() {
      return Set.of(CRASH_BEFORE_REPLY, KILL, FLIP_BIT_WHILE_STOPPED, WIPE_HOST).contains(this);
    }
  }

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  private interface FileLister {
    List<Path> list() throws IOException, InterruptedException;
  }

  private static final String ROOT_GROUP = MetadataCluster.ROOT_GROUP;
  private static final Duration TRAFFIC_DELAY = Duration.ofMillis(250);

  /// A segment's first block follows a header of one page.
  private static final int FIRST_BLOCK_OFFSET = 4096;

  private static final int BLOCK_HEADER_BYTES = 48;

  /// Snapshots, tables and identity files start with at least this many checksummed bytes.
  private static final int CHECKSUMMED_BYTES = 72;

  /// The space that snapshots leave to a database and to the log (overload.md, "Full disk").
  private static final long RESERVED_BYTES = (4 << 20) + 2 * MetadataHost.SEGMENT_BYTES;

  private final MetadataCluster cluster;
  private final Map<String, MetadataWorkload> workloads;
  private final MetadataGroups groups;
  private final MetadataArchive archive;
  private final ChaosMonitor monitor;

  /// Seeded again for each fault, so that retries do not change the choices of later faults.
  private final Random random = new Random();

  /// The hosts that no fault of the current episode has hit, in random order.
  private final List<Integer> spared = new ArrayList<>();

  /// The steps that end the current faults.
  private final List<Step> endings = new ArrayList<>();

  /// The checks that the current faults have healed. They run after all faults have ended.
  private final List<Step> checks = new ArrayList<>();

  private boolean isMovingReplicas;
  private int renewals;

  MetadataFaults(
      MetadataCluster cluster,
      Map<String, MetadataWorkload> workloads,
      MetadataGroups groups,
      MetadataArchive archive,
      ChaosMonitor monitor) {
    this.groups = groups;
    this.archive = archive;
    this.cluster = cluster;
    this.workloads = workloads;
    this.monitor = monitor;
  }

  /// Begins the faults in turn, lets all of them last for a time, and ends them in random order.
  void runEpisode(List<Kind> kinds, Duration overlap, long seed)
      throws IOException, InterruptedException {
    Random episode = new Random(seed);
    spared.clear();
    IntStream.range(0, cluster.size()).forEach(spared::add);
    Collections.shuffle(spared, episode);
    isMovingReplicas = false;
    // A host cannot rebuild a group that is half created or destroyed (damaged-log.md).
    boolean changesGroups = !kinds.contains(Kind.FLIP_BIT_WHILE_STOPPED);
    for (Kind kind : kinds) {
      random.setSeed(episode.nextLong());
      begin(kind);
      monitor.count("fault " + kind);
      if (changesGroups) {
        groups.changeDuringFaults(spared.getFirst());
      }
      cluster.observe(Duration.ofMillis(episode.nextInt(6_000)));
    }
    monitor.count("episodes with " + kinds.size() + " faults");
    for (String group : MetadataCluster.BUSY_GROUPS) {
      if (cluster.hasMajority(group)) {
        workloads.get(group).awaitWrites();
      }
      // The leader compacts its log, so a host that is away will need a snapshot.
      for (int i = episode.nextInt(4); i > 0; i--) {
        growLog(group);
      }
    }
    cluster.observe(overlap);
    monitor.print("  ending the faults");
    Collections.shuffle(endings, episode);
    while (!endings.isEmpty()) {
      endings.removeFirst().run();
      cluster.observe(Duration.ofMillis(episode.nextInt(4_000)));
    }
    if (changesGroups) {
      groups.finishChanges(spared.getFirst());
    }
    while (!checks.isEmpty()) {
      checks.removeFirst().run();
    }
  }

  private void begin(Kind kind) throws IOException, InterruptedException {
    int host =
        spared.stream()
            .filter(one -> !kind.restartsHost() || one != MetadataCluster.LONG_LIVED_HOST)
            .findFirst()
            .orElseThrow();
    spared.remove(/* element */ (Integer) host);
    // A host can lose its replica of a placed group at any time during a move.
    String group =
        pick(
            MetadataCluster.BUSY_GROUPS.stream()
                .filter(busy ->
                    busy.equals(ROOT_GROUP)
                        || (!isMovingReplicas && cluster.votersOf(busy).contains(host)))
                .toList());
    monitor.print(kind + " at " + cluster.name(host));
    tryToLead(host, group);
    if (random.nextBoolean()) {
      tryToLead(host, MetadataCluster.SPARSE_GROUP);
    }
    switch (kind) {
      case CRASH_BEFORE_REPLY -> crash(host, group);
      case KILL -> kill(host);
      case PAUSE -> pause(host);
      case PARTITION ->
          partition(random.nextBoolean() ? Set.of(host) : Set.of(host, spared.removeFirst()));
      case LONG_ROUND_TRIPS -> delayTraffic();
      case FLIP_BIT_WHILE_RUNNING -> flipBitWhileRunning(host);
      case FLIP_BIT_WHILE_STOPPED -> flipBitWhileStopped(host);
      case CORRUPT_DATABASE -> corruptDatabase(host, group);
      case UNREADABLE_LOG -> failReads(host, () -> awaitSealedSegments(host), "log");
      case UNREADABLE_DATABASE -> failDatabaseReads(host, group);
      case TIGHT_VOLUME -> limitVolume(host, group);
      case KILL_ARCHIVER -> {
        archive.killArchiver();
        endings.add(archive::startArchiver);
      }
      case FULL_DISK -> fillDisk(host);
      case FULL_DATABASE -> fillDatabaseDisk(host);
      case WIPE_HOST -> wipe(host);
      case EDIT_HOSTS -> editHosts(host);
      case RENEW_CERTIFICATES -> renewCertificates();
    }
  }

  /// Aims the fault at a leader. If the transfer fails, the fault hits a follower.
  private void tryToLead(int host, String group) {
    if (cluster.hasMajority(group) && cluster.votersOf(group).contains(host)) {
      int leader = cluster.leader(group).orElse(-1);
      if (leader == host
          || (leader >= 0
              && cluster.call(leader, "transfer " + group + " " + cluster.name(host)).isEmpty())) {
        monitor.count("leaderships held by a fault's host");
      }
    }
  }

  /// Takes the host out of the healthy majority until it serves again after the given ending.
  private void impairUntil(int host, Step ending) {
    cluster.impair(host);
    endings.add(() -> {
      ending.run();
      cluster.expectRecovery(host);
    });
  }

  private void growLog(String group) throws InterruptedException {
    if (cluster.hasMajority(group)) {
      workloads.get(group).growLog();
    }
  }

  /// Writes until the condition holds. Gives up if other faults have taken the majority.
  private void growLogUntil(String group, String goal, ChaosMonitor.Condition condition)
      throws IOException, InterruptedException {
    monitor.await(
        goal,
        () -> {
          Optional<String> obstacle = condition.obstacle().filter(_ -> cluster.hasMajority(group));
          if (obstacle.isPresent()) {
            growLog(group);
          }
          return obstacle;
        });
  }

  private void crash(int host, String group) throws IOException, InterruptedException {
    if (cluster.hasMajority(group)) {
      cluster.crashOnNextPut(host, group);
      impairUntil(host, () -> cluster.start(host));
    } else {
      kill(host); // No put can commit.
    }
  }

  private void kill(int host) throws IOException, InterruptedException {
    cluster.kill(host);
    impairUntil(host, () -> cluster.start(host));
  }

  private void pause(int host) {
    cluster.pause(host);
    impairUntil(host, () -> cluster.resume(host));
  }

  private void partition(Set<Integer> side) {
    monitor.print("  split off " + side.stream().sorted().map(cluster::name).toList());
    side.forEach(cluster::impair);
    cluster.network.split(side);
    endings.add(() -> {
      cluster.network.heal();
      side.forEach(cluster::expectRecovery);
    });
  }

  /// Distance impairs no host, so calls must still succeed.
  private void delayTraffic() {
    Thread delayer =
        Thread.ofPlatform()
            .daemon()
            .name("traffic delay")
            .start(() -> {
              try {
                while (true) {
                  cluster.network.delayTraffic(TRAFFIC_DELAY);
                  Thread.sleep(TRAFFIC_DELAY.toMillis() / 10);
                }
              } catch (InterruptedException _) {
                Thread.currentThread().interrupt(); // The fault has ended.
              }
            });
    endings.add(() -> {
      delayer.interrupt();
      delayer.join();
    });
  }

  /// The host must repair the file by itself (damaged-log.md, "Repair while running").
  private void flipBitWhileRunning(int host) throws IOException, InterruptedException {
    long repaired = cluster.status(host).number("repaired");
    cluster.impair(host);
    flipBitInAnyFile(host);
    // The host may replace the file before its scrubber reads it. Another bit is flipped then.
    checks.add(() ->
        monitor.await(
            "a repair on " + cluster.name(host),
            () -> {
              if (awaitScrub(host, repaired)) {
                return Optional.empty();
              }
              flipBitInAnyFile(host);
              return Optional.of("the scrubber finds no flipped bit");
            }));
  }

  private void flipBitInAnyFile(int host) throws IOException, InterruptedException {
    Path directory = hostDirectory(host);
    List<Path> files =
        switch (random.nextInt(4)) {
          case 0 -> List.of();
          case 1 -> files(directory.resolve("snapshots"), ".snapshot");
          default -> awaitSealedSegments(host);
        };
    flipBit(files.isEmpty() ? directory.resolve("identity") : pick(files));
  }

  /// Waits for a whole pass of the scrubber. Returns whether it has repaired a further file.
  private boolean awaitScrub(int host, long repaired) throws IOException, InterruptedException {
    // The second pass from now is the first that is sure to have begun after the flip.
    long passes = cluster.status(host).number("scrubPasses") + 2;
    monitor.await(
        "the scrubber of " + cluster.name(host),
        () -> {
          Report status = cluster.status(host);
          boolean hasRead =
              status.number("repaired") > repaired || status.number("scrubPasses") >= passes;
          return unless(hasRead && status.text("corrupt").isEmpty(), status);
        });
    return cluster.status(host).number("repaired") > repaired;
  }

  /// The host must get its data from the leaders (damaged-log.md, "Rebuild from peers").
  private void flipBitWhileStopped(int host) throws IOException, InterruptedException {
    Set<String> old = new HashSet<>(restartWithCorruptLog(host));
    // The kill may interrupt the deletion of the oldest segment, which the next start then ignores.
    checks.add(() ->
        monitor.await(
            "a rebuild of " + cluster.name(host),
            () -> {
              cluster.awaitHealthy();
              if (!cluster.hasAnyIncarnation(old)) {
                return Optional.empty();
              }
              old.addAll(restartWithCorruptLog(host));
              return Optional.of("it started with a corrupt log");
            }));
    checks.add(() ->
        monitor.await(
            "the end of the rebuild",
            () -> {
              List<File> left = MetadataCluster.filesUnder(setAside(host)).toList();
              return unless(left.size() == 1 && left.getFirst().getName().endsWith(".done"), left);
            }));
  }

  /// Returns the incarnations that the host should lose.
  private Set<String> restartWithCorruptLog(int host) throws IOException, InterruptedException {
    awaitSealedSegments(host);
    cluster.kill(host);
    // Only three rebuilds are allowed in 90 days. This stands for the time between real faults.
    ProcessCluster.wipe(setAside(host));
    List<Path> segments = sealedSegments(host);
    if (!segments.isEmpty()) {
      flipBit(segments.getFirst());
    }
    cluster.start(host);
    return cluster.expectNewReplicas(host);
  }

  private Path setAside(int host) {
    return hostDirectory(host).resolve("set-aside");
  }

  /// The replica must get the leader's snapshot (damaged-database.md, "What the node does").
  private void corruptDatabase(int host, String group) throws IOException, InterruptedException {
    List<Path> tables = awaitTables(host, group);
    cluster.impair(host);
    for (Path table : tables) {
      flipBit(table);
    }
    // A merge may rewrite a file from a cached copy of its bad block, which also removes the fault.
    checks.add(() -> {
      monitor.await(
          "the corrupt tables of " + cluster.name(host) + " to be replaced",
          () -> {
            cluster.observe(Duration.ZERO);
            growLog(group);
            return unless(tables.stream().noneMatch(Files::exists), tables);
          });
    });
  }

  private List<Path> awaitTables(int host, String group) throws IOException, InterruptedException {
    Path database = MetadataHost.databaseDirectory(cluster.data(host), group);
    growLogUntil(
        group, "a table file", () -> unless(!files(database, ".sst").isEmpty(), "there is none"));
    return files(database, ".sst");
  }

  private void failDatabaseReads(int host, String group) throws IOException, InterruptedException {
    // A later fault may move the group to other hosts before a retry.
    failReads(
        host,
        () -> awaitTables(host, cluster.votersOf(group).contains(host) ? group : ROOT_GROUP),
        "table");
  }

  /// The host must replace the file without a restart, as if it were corrupt.
  private void failReads(int host, FileLister candidates, String type)
      throws IOException, InterruptedException {
    Deque<UnreadableFile> injected = new ArrayDeque<>();
    Step inject =
        () -> {
          List<Path> files = candidates.list();
          cluster.impair(host);
          if (!files.isEmpty()) {
            Path file = pick(files);
            monitor.print("  reads of " + cluster.directory().relativize(file) + " fail");
            Path trace = cluster.directory().resolve(cluster.name(host) + ".strace");
            injected.add(new UnreadableFile(cluster.pid(host), file, trace, monitor));
          }
        };
    inject.run();
    // The host may delete the file without reading it. Another file becomes unreadable then.
    checks.add(() ->
        monitor.await(
            "a failed read on " + cluster.name(host),
            () -> {
              long failed = injected.isEmpty() ? 0 : injected.remove().awaitReplacement();
              monitor.count(type + " reads that failed with EIO", failed);
              monitor.count("unreadable " + type + " files " + (failed > 0 ? "hit" : "missed"));
              if (failed == 0) {
                inject.run();
              }
              return unless(failed > 0, "the host has not read the file");
            }));
  }

  private List<Path> awaitSealedSegments(int host) throws IOException, InterruptedException {
    growLogUntil(
        ROOT_GROUP,
        "a second log segment on " + cluster.name(host),
        () -> unless(!sealedSegments(host).isEmpty(), "the log does not grow"));
    return sealedSegments(host);
  }

  /// Returns all segments, oldest first, except the newest and the spare, which has number 0.
  private List<Path> sealedSegments(int host) {
    List<Path> segments =
        MetadataCluster.filesUnder(hostDirectory(host).resolve("log"))
            .filter(file -> file.getName().matches("0*[1-9][0-9]*\\.log"))
            .map(File::toPath)
            .toList();
    return segments.subList(0, Math.max(0, segments.size() - 1));
  }

  private static List<Path> files(Path directory, String suffix) {
    return MetadataCluster.filesUnder(directory)
        .filter(file -> file.getName().endsWith(suffix))
        .map(File::toPath)
        .toList();
  }

  private void flipBit(Path path) throws IOException {
    try (FileChannel file =
        FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      int offset =
          path.toString().endsWith(".log")
              ? FIRST_BLOCK_OFFSET + random.nextInt(firstBlockBytes(file))
              : random.nextInt(CHECKSUMMED_BYTES);
      ByteBuffer oneByte = ByteBuffer.allocate(1);
      file.read(oneByte, offset);
      oneByte.put(0, (byte) (oneByte.get(0) ^ (1 << random.nextInt(8))));
      file.write(oneByte.clear(), offset);
      file.force(false);
      monitor.print(
          "  flipped a bit at byte " + offset + " of " + cluster.directory().relativize(path));
    } catch (NoSuchFileException _) {
      monitor.print("  the host has just deleted " + path);
    }
  }

  /// Returns the size of a segment's first block without its padding, which has no checksum.
  private static int firstBlockBytes(FileChannel segment) throws IOException {
    ByteBuffer recordBytes = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    segment.read(recordBytes, FIRST_BLOCK_OFFSET + Integer.BYTES);
    // The limits matter only for a reused segment file that has no block yet.
    return BLOCK_HEADER_BYTES + Math.max(0, Math.min(recordBytes.getInt(0), 4_000));
  }

  private Path hostDirectory(int host) {
    return MetadataHost.hostDirectory(cluster.data(host));
  }

  /// The host must resume without a restart when it has space again (overload.md, "Full disk").
  private void fillDisk(int host) throws IOException, InterruptedException {
    impairUntil(host, () -> cluster.ask(host, "disk " + FillableDisk.Mode.FREE));
    cluster.ask(host, "disk " + FillableDisk.Mode.FULL);
    growLogUntil(
        ROOT_GROUP,
        "a failed write on " + cluster.name(host),
        () -> unless(cluster.status(host).number("refusedWrites") > 0, "there is none"));
    // So far the host can keep going, because it frees its reserve and cleans its log.
    cluster.ask(host, "disk " + FillableDisk.Mode.STAYS_FULL);
    awaitFullDiskReport(host);
  }

  private void fillDatabaseDisk(int host) throws IOException, InterruptedException {
    impairUntil(host, () -> cluster.ask(host, "database-disk " + FillableDisk.Mode.FREE));
    cluster.ask(host, "database-disk " + FillableDisk.Mode.STAYS_FULL);
    awaitFullDiskReport(host);
  }

  /// A backup needs a copy of the state, which must either fit or be refused without harm.
  private void limitVolume(int host, String group) {
    impairUntil(host, () -> cluster.ask(host, "enlarge-volume"));
    long state =
        cluster.status(host).values().entrySet().stream()
            .filter(value -> value.getKey().endsWith(".stateBytes"))
            .mapToLong(value -> Long.parseLong(value.getValue()))
            .sum();
    long free = RESERVED_BYTES + (long) (random.nextDouble(0.5, 2.5) * state);
    cluster.ask(host, "limit-volume " + free);
    long seen = Long.parseLong(cluster.ask(host, "usable-bytes " + ROOT_GROUP));
    if (seen > free + cluster.diskBytes(host)) { // The host may have deleted files meanwhile.
      throw new AssertionError(cluster.name(host) + " still has " + seen + " bytes free");
    }
    String backup = cluster.ask(host, "backup " + group);
    monitor.print("  " + seen + " bytes are free for " + state + " of state; backup: " + backup);
    monitor.count(
        "backups on a tight volume " + (backup.equals(MetadataHost.OK) ? "written" : "refused"));
  }

  private void awaitFullDiskReport(int host) throws IOException, InterruptedException {
    growLogUntil(
        ROOT_GROUP,
        cluster.name(host) + " to report its full disk",
        () -> {
          Report status = cluster.status(host);
          return unless(
              status.values().values().stream().anyMatch(value -> value.contains("no_space")),
              status);
        });
  }

  /// The host restarts at once, so its replacement overlaps the other faults.
  private void wipe(int host) throws IOException, InterruptedException {
    Set<String> old = cluster.wipe(host);
    cluster.start(host);
    cluster.expectRecovery(host);
    checks.add(() -> {
      cluster.awaitHealthy();
      if (cluster.hasAnyIncarnation(old)) {
        throw new AssertionError(cluster.name(host) + " kept a replica although it was wiped");
      }
    });
  }

  /// Unlisted hosts keep running, as learners of the root group.
  private void editHosts(int host) throws IOException {
    List<Integer> hosts = new ArrayList<>(IntStream.range(0, cluster.size()).boxed().toList());
    List<Integer> next;
    do {
      Collections.shuffle(hosts, random);
      next = hosts.stream().limit(random.nextInt(3, cluster.size() + 1)).sorted().toList();
    } while (next.equals(cluster.listed()));
    isMovingReplicas = true;
    cluster.list(next);
    if (random.nextInt(3) == 0) {
      monitor.print("  the file of " + cluster.name(host) + " is invalid");
      cluster.writeList(host, "a line without an address");
      endings.add(() -> cluster.writeList(host, ""));
    }
  }

  /// Follows security.md, "Renew certificates", and then makes the hosts use the new ones.
  private void renewCertificates() throws IOException {
    int days = renewals++ % 2 == 0 ? 60 : 90; // The lifetime shows which certificate is in use.
    cluster.issueCertificates(days);
    endings.add(cluster.network::cutAll);
    checks.add(() -> {
      monitor.await(
          "certificates that are valid for " + days + " days",
          () -> {
            List<Long> inUse = new ArrayList<>(List.of(cluster.clientCertificateDays()));
            IntStream.range(0, cluster.size())
                .forEach(host -> inUse.add(cluster.status(host).number("certificateDays")));
            return unless(
                inUse.stream().allMatch(left -> left == days),
                "the client and the hosts have " + inUse);
          });
      cluster.network.cutAll();
    });
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
