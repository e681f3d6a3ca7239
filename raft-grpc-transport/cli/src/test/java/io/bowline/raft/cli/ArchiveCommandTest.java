package io.bowline.raft.cli;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftMetrics;
import io.bowline.raft.RaftNode;
import io.bowline.raft.cli.archive.ArchiveRunner;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchivePolicy;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs `admin archive`, `archive list` and `archive verify` on real hosts.
class ArchiveCommandTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final GroupId ROOT = GroupId.of("root");
  private static final GroupId ORDERS = GroupId.of("orders");

  @TempDir Path directory;
  private final List<Integer> ports = Ports.free(6);
  private final Map<Integer, RaftHost> hosts = new TreeMap<>();
  private final StringWriter progress = new StringWriter();
  private ExecutorService archiver = Executors.newSingleThreadExecutor();

  /// Autopilot's list. If it is empty, n0 is the only voter and runs without autopilot.
  private volatile List<Integer> listedHosts = List.of();

  /// The archiver's writes to a [FillingDisk] wait while the test holds the permit.
  private final Semaphore diskPause = new Semaphore(1);

  private volatile boolean isDiskFull;
  private final AtomicLong archivedSeconds = new AtomicLong();

  @AfterEach
  void stop() throws InterruptedException {
    stopArchiver();
    hosts.values().forEach(RaftHost::close);
  }

  @Test
  void wrongArgumentsAreRefused() {
    String archive = "admin archive " + archive() + " --plaintext --nodes " + address(0);

    assertThat(run(archive, 2)).contains("--group is required");
    assertThat(run(archive + " --group a,,b", 2)).contains("--group a,,b");
    assertThat(run(archive + " --group a --keep 7", 2)).contains("--keep", "with a unit");
    assertThat(run(archive + " --group a --backup-every 0s", 2)).contains("at least one second");
    assertThat(run(archive + " --group a --all", 2)).contains("either --all or --group");
    assertThat(run(archive + " --all --backup-after 512", 2)).contains("at least 1MiB");
    assertThat(run("archive list . --since 2999-01-01T00:00:00Z", 2)).contains("in the future");
    assertThat(run("archive list " + directory, 2)).contains("is not an archive");
  }

  @Test
  @Tag("long")
  void followsAPlacedGroupToAnotherHostAndThroughARestart() throws Exception {
    listedHosts = List.of(0, 1, 2);
    startListedHosts();
    run("admin bootstrap --plaintext --nodes " + address(0), 0);
    assertThat(GroupAdmin.of(hosts.get(0), TIMEOUT).create(ORDERS).get().problems()).isEmpty();
    startArchiver("root,orders");
    awaitArchived(ORDERS, 1);

    listedHosts = List.of(3, 4, 5);
    startListedHosts();
    await()
        .atMost(TIMEOUT.multipliedBy(2))
        .until(
            () -> Stream.of(0, 1, 2).noneMatch(old -> hosts.get(old).groups().containsKey(ORDERS)));
    awaitArchived(ORDERS, 1);
    awaitArchived(ROOT, 1);

    // The only address in --nodes stays down.
    hosts.values().forEach(RaftHost::close);
    hosts.clear();
    awaitProgress("connection refused");
    startListedHosts();
    awaitArchived(ORDERS, 1);
    awaitArchived(ROOT, 1);
    assertThat(run("archive verify " + archive() + " --max-age 1m", 0)).contains("orders", "root");
  }

  @Test
  @Tag("slow")
  void catchesUpOrReportsAGapAfterItsOwnOutage() throws Exception {
    start(0);
    startArchiver("root");
    awaitArchived(ROOT, 1);
    stopArchiver();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(run("archive list " + archive() + " --max-age 1", 1)).contains("stale"));

    for (int i = 0; i < 3; i++) {
      write(ROOT, "x".repeat(3 << 20)); // needs several replies
    }
    startArchiver("root");
    awaitArchived(ROOT, 1);
    stopArchiver();

    for (int i = 0; i < 3; i++) {
      write(ROOT, "x".repeat(3 << 20));
      leader(ROOT).snapshot().get();
    }
    start(0); // empties the tail cache
    startArchiver("root");
    awaitArchived(ROOT, 2);
    assertThat(run("archive verify " + archive(), 0)).contains("(gap)", "all files are intact");
    assertThat(run("archive list " + archive() + " --group users", 1)).contains("users has no");
    String check = "archive list " + archive() + " --max-age 1m";
    String acknowledgement = " --since " + folders(ROOT).getFirst().ranges().get(1).from();
    assertThat(run(check, 3)).contains(acknowledgement);
    run(check + acknowledgement, 0);

    Path backup = folders(ROOT).getFirst().backups().getFirst().file();
    byte[] bytes = Files.readAllBytes(backup);
    bytes[bytes.length / 2] ^= 1;
    Files.write(backup, bytes);
    assertThat(run("archive verify " + archive(), 1)).contains(backup.getFileName().toString());
  }

  @Test
  @Tag("slow")
  void survivesAFullDiskAndOpensANewFolderForANewGroup() throws Exception {
    start(0);
    startRunner(new FillingDisk(), List.of(ROOT), TIMEOUT);
    awaitArchived(ROOT, 1);

    isDiskFull = true;
    write(ROOT, "while the disk is full");
    awaitProgress("No space left");
    long stoppedAt = folders(ROOT).getFirst().lastDate().getEpochSecond();
    await()
        .atMost(TIMEOUT)
        .during(Duration.ofSeconds(2))
        .until(() -> archivedSeconds.get() == stoppedAt);
    isDiskFull = false;
    await().atMost(TIMEOUT).until(() -> archivedSeconds.get() > stoppedAt);
    awaitArchived(ROOT, 1);

    hosts.remove(0).close();
    ProcessCluster.wipe(directory.resolve("n0"));
    start(0);
    await().atMost(TIMEOUT).until(() -> folders(ROOT).size() == 2);
    awaitArchived(ROOT, 1);
    run("archive verify " + archive(), 0);

    String typo = " --group rot --within 1 --plaintext --nodes " + address(0);
    assertThat(run("admin archive " + archive() + typo, 1)).contains("NOT_ARCHIVED");
  }

  @Test
  @Tag("slow")
  void archivesMoreGroupsThanANodeServesAtOnce() throws Exception {
    HostDirectory data = start(0);
    List<GroupId> groups = IntStream.range(0, 40).mapToObj(i -> GroupId.of("g" + i)).toList();
    for (GroupId group : groups) {
      describe(hosts.get(0), group)
          .storage(data.place(group))
          .bootstrap(Membership.of(Member.voter(NodeId.of("n0"), address(0))));
    }
    String names = groups.stream().map(GroupId::value).collect(joining(","));

    startArchiver(names);

    groups.forEach(group -> awaitProgress(" " + group + ": verified a backup"));
    assertThat(progress.toString())
        .doesNotContain("stream limit", "failed")
        .containsPattern("verified a backup .*, from n0: [-0-9]+\\.backup");
  }

  @Test
  @Tag("slow")
  void stopsAtAnotherHistoryUntilTheFolderIsMoved() throws Exception {
    start(0);
    startRunner(new FillingDisk(), List.of(ROOT), TIMEOUT);
    awaitArchived(ROOT, 1);
    hosts.remove(0).close();
    Path data = directory.resolve("n0");
    Path copy = directory.resolve("copy");
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(data.relativize(file)));
      }
    }
    start(0);
    awaitArchived(ROOT, 1);

    // The host restarts between two reads, so that no read fails.
    diskPause.acquireUninterruptibly();
    try {
      await().atMost(TIMEOUT).until(diskPause::hasQueuedThreads);
      hosts.remove(0).close();
      Files.move(data, directory.resolve("lost"));
      Files.move(copy, data);
      start(0);
      for (int i = 0; i < 5; i++) {
        write(ROOT, "after the rollback");
      }
    } finally {
      diskPause.release();
    }

    awaitProgress("another history");
    assertThat(run("archive list " + archive() + " --max-age 1h", 1)).contains("another history");
    Files.move(folders(ROOT).getFirst().folder(), directory.resolve("aside"));
    awaitArchived(ROOT, 1);
    run("archive verify " + archive() + " --max-age 1m", 0);
  }

  @Test
  @Tag("slow")
  void waitsForAClusterThatIsDownAndThenServesARequestForABackup() throws Exception {
    start(0);
    startArchiver("root");
    awaitArchived(ROOT, 1);
    stopArchiver();
    hosts.remove(0).close();
    String request = "archive request-backup " + archive();
    assertThat(run(request + " --within 0", 1)).contains("the request stays");

    startRunner(new FileDisk(), List.of(ROOT), Duration.ZERO);
    awaitProgress("connection refused");
    start(0);
    long index = write(ROOT, "released");
    run(request + " --within 90", 0);

    assertThat(folders(ROOT).getFirst().backups())
        .last()
        .matches(backup -> backup.last().index() >= index);
  }

  @Test
  @Tag("long")
  void followsAGroupFromItsCreationToItsDestruction() throws Exception {
    listedHosts = List.of(0, 1, 2);
    startListedHosts();
    run("admin bootstrap --plaintext --nodes " + address(0), 0);
    startArchiverWith("--all");
    awaitArchived(ROOT, 1);
    GroupAdmin admin = GroupAdmin.of(hosts.get(0), TIMEOUT);

    assertThat(admin.create(ORDERS).get().problems()).isEmpty();
    awaitArchived(ORDERS, 1);
    assertThat(admin.destroy(ORDERS, folders(ORDERS).getFirst().bootstrapId()).get().problems())
        .isEmpty();

    awaitProgress("orders: the group is destroyed");
    assertThat(run("archive verify " + archive() + " --max-age 1m", 0))
        .contains("orders is destroyed");
    assertThat(folders(ORDERS).getFirst().backups()).isNotEmpty();
  }

  @Test
  @Tag("slow")
  void groupOnALostDiskDoesNotCountAsDestroyed() throws Exception {
    HostDirectory data = start(0);
    describe(hosts.get(0), ORDERS)
        .storage(data.place(ORDERS))
        .bootstrap(Membership.of(Member.voter(NodeId.of("n0"), address(0))));
    startArchiverWith("--all");
    awaitArchived(ORDERS, 1);
    awaitArchived(ROOT, 1);

    hosts.remove(0).close();
    ProcessCluster.wipe(directory.resolve("n0"));
    start(0);
    await().atMost(TIMEOUT).until(() -> folders(ROOT).size() == 2);

    await()
        .atMost(TIMEOUT)
        .during(Duration.ofSeconds(2))
        .until(() -> !folders(ORDERS).getFirst().isDestroyed());
  }

  @Test
  @Tag("slow")
  void onlyARequestToDestroyProvesThatAnAbsentGroupIsDestroyed() throws Exception {
    start(0);
    RaftHost host = hosts.get(0);
    Membership alone = Membership.of(Member.voter(host.node(), address(0)));
    GroupId closed = GroupId.of("closed");
    RaftNode<?, ?> node =
        describe(host, closed).directory(directory.resolve("own")).bootstrap(alone);
    GroupAdmin admin = GroupAdmin.of(host, TIMEOUT);
    assertThat(admin.create(ORDERS, alone).get().problems()).isEmpty();
    startArchiverWith("--all");
    Stream.of(ROOT, closed, ORDERS).forEach(group -> awaitArchived(group, 1));

    node.close();
    // The request for the closed group names another group's bootstrap ID.
    for (GroupId group : List.of(closed, ORDERS)) {
      admin.destroy(group, folders(ORDERS).getFirst().bootstrapId(), List.of(host.node())).get();
    }

    awaitProgress("orders: the group is destroyed"); // a survey handles the groups in order
    assertThat(run("archive list " + archive() + " --max-age 0", 1))
        .contains("closed is stale", "orders is destroyed")
        .doesNotContain("orders is stale");
  }

  private final class ArchiveGauge implements RaftMetrics.Sink {
    @Override
    public void set(String name, long value) {
      if (name.equals("bowline.archive.timestamp.seconds")) {
        archivedSeconds.set(value);
      }
    }

    @Override
    public void set(String name, NodeId peer, long value) {}

    @Override
    public void add(String name, long delta) {}

    @Override
    public void time(String name, long nanos) {}
  }

  /// Writes half of the bytes, as a disk does that fills up.
  private final class FillingDisk extends ForwardingDisk {
    FillingDisk() {
      super(new FileDisk());
    }

    @Override
    public DiskFile create(Path file) throws IOException {
      return filling(super.create(file));
    }

    @Override
    public DiskFile open(Path file) throws IOException {
      return filling(super.open(file));
    }

    private DiskFile filling(DiskFile file) {
      return new ForwardingDiskFile(file) {
        @Override
        public void write(ByteBuffer bytes, long position) throws IOException {
          diskPause.acquireUninterruptibly();
          diskPause.release();
          if (isDiskFull) {
            super.write(bytes.slice().limit(bytes.remaining() / 2), position);
            throw new IOException("No space left on device");
          }
          super.write(bytes, position);
        }
      };
    }
  }

  private Path archive() {
    return directory.resolve("archive");
  }

  private String address(int host) {
    return "127.0.0.1:" + ports.get(host);
  }

  private static GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
    return host.group(group, new FaultyWordCounter(_ -> false))
        .commands(Codec.utf8())
        .replies(Codec.int64());
  }

  private HostDirectory start(int number) throws Exception {
    if (hosts.containsKey(number)) {
      hosts.remove(number).close();
    }
    GrpcTransport transport = GrpcTransport.builder().listen(address(number)).plaintext().build();
    RaftHost.Builder builder =
        RaftHost.builder()
            .cluster(ClusterId.of("shop"))
            .node(NodeId.of("n" + number))
            .metrics((_, _) -> new ArchiveGauge())
            .transport(transport);
    if (!listedHosts.isEmpty()) {
      builder.autopilot(
          AutopilotConfig.polling(() ->
              listedHosts.stream().map(n -> "n" + n + "=" + address(n)).collect(joining(","))));
    }
    RaftHost host = builder.open();
    hosts.put(number, host);
    transport.serveAdmin(host);
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(8 << 20);
    HostDirectory data =
        host.directory(directory.resolve("n" + number), options, ArchiveCommandTest::describe);
    GroupBuilder<?, ?> root = describe(host, ROOT).storage(data.place(ROOT));
    if (listedHosts.isEmpty() && data.groups().contains(ROOT)) {
      root.resume();
    } else if (listedHosts.isEmpty()) {
      root.bootstrap(Membership.of(Member.voter(host.node(), host.address())));
    } else {
      root.open();
      data.resumeAll(_ -> {}).get();
    }
    return data;
  }

  private void startListedHosts() throws Exception {
    for (int number : listedHosts) {
      start(number);
    }
  }

  private void startArchiver(String groups) {
    startArchiverWith("--group " + groups);
  }

  private void startArchiverWith(String options) {
    String command = "admin archive %s %s --plaintext --nodes %s";
    String[] words = command.formatted(archive(), options, address(0)).split(" ", -1);
    submit(() -> BowlineMain.commandLine().setErr(new PrintWriter(progress, true)).execute(words));
  }

  private void startRunner(Disk disk, List<GroupId> groups, Duration startTimeout) {
    submit(() -> {
      try (GrpcAdmin admin = GrpcAdmin.plaintext();
          ArchiveRunner runner =
              new ArchiveRunner(
                  disk,
                  archive(),
                  new ArchivePolicy(Duration.ofDays(1), null),
                  groups,
                  admin,
                  _ -> Survey.only(admin, List.of(address(0)), "", TIMEOUT),
                  progress::write)) {
        runner.run(startTimeout, true);
        return 0;
      }
    });
  }

  private void submit(Callable<Integer> task) {
    archiver = Executors.newSingleThreadExecutor();
    var _ = archiver.submit(task);
  }

  private void stopArchiver() throws InterruptedException {
    archiver.shutdownNow();
    assertThat(archiver.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
  }

  @SuppressWarnings("unchecked") // describe() builds every group with these types
  private RaftNode<String, Long> leader(GroupId group) {
    return (RaftNode<String, Long>)
        hosts.values().stream()
            .map(host -> host.groups().get(group))
            .filter(node -> node != null && node.isLeader())
            .findFirst()
            .orElseThrow();
  }

  private long write(GroupId group, String command) {
    Outcome<Long> outcome =
        await()
            .atMost(TIMEOUT)
            .ignoreException(NoSuchElementException.class)
            .until(() -> leader(group).propose(command).get(), Outcome::hasReply);
    return ((Outcome.Committed<Long>) outcome).index();
  }

  private List<Archive> folders(GroupId group) throws IOException {
    return Archive.find(new FileDisk(), archive()).stream()
        .filter(folder -> folder.group().equals(group))
        .toList();
  }

  /// Writes an entry, and waits until the newest folder has it in the last of its ranges.
  private void awaitArchived(GroupId group, int rangeCount) {
    long index = write(group, "word");
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(() -> {
          List<Archive> folders = folders(group);
          assertThat(folders.getLast().ranges())
              .as("%s", progress)
              .hasSize(rangeCount)
              .last()
              .matches(range -> range.lastIndex() >= index);
        });
  }

  private void awaitProgress(String text) {
    await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .untilAsserted(() -> assertThat(progress.toString()).contains(text));
  }

  private static String run(String command, int exit) {
    CommandOutput output = CommandOutput.of(command.split(" ", -1));
    assertThat(output.exit()).as("%s: %s", command, output).isEqualTo(exit);
    return output.err() + output.out();
  }
}
