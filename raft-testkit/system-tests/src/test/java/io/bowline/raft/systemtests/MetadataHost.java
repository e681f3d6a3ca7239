package io.bowline.raft.systemtests;

import com.sun.management.UnixOperatingSystemMXBean;
import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.examples.recipes.MetadataApi;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Published;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataPublisher;
import io.bowline.raft.examples.recipes.MetadataService;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.ScrubStatus;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.rocksdb.RocksOnDisk;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.storage.StorageOptions;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Main class of a host that runs groups of the RocksDB metadata service under autopilot, with
/// mutual TLS and a host directory. It starts in the same way every time. Its parent sends it
/// requests, one per line, none of which repairs anything.
///
/// It takes the arguments of [ChaosNode], and these:
///
/// - `tls`: the directory of its certificate;
/// - `hosts`: its file with the list of hosts;
/// - `voters` and `dropAfterSeconds`: the settings of autopilot.
final class MetadataHost {
  static final String CLUSTER = "metadata";
  static final String OK = "ok";

  /// The group that has a replica on every host. Autopilot places the others.
  static final String ROOT_GROUP = "root";

  /// Long, so that a busy machine causes few elections.
  static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);

  // Small limits make a modest load fill the caches, trim the history and compact the log.
  static final long HISTORY_SIZE = 1_000;
  static final long SEGMENT_BYTES = 512 << 10;
  private static final long SNAPSHOT_INTERVAL_BYTES = 32 << 10;
  private static final long TAIL_CACHE_BYTES = 128 << 10;
  private static final long DATABASE_MEMORY_BYTES = 16 << 20;

  /// Limits each operator's call. The parent repeats a call that has timed out.
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);

  /// Limits the calls that are made during faults, and that may therefore wait in vain.
  static final Duration SHORT_TIMEOUT = Duration.ofSeconds(5);

  private final Path data;
  private final Tls tls;
  private final FillableDisk disk = new FillableDisk(new FileDisk(), this::freeBytes);
  private final FillableDisk databaseDisk = new FillableDisk(new FileDisk(), this::freeBytes);
  private final RaftHost host;
  private final Map<GroupId, RocksStateMachine<Command, Result>> databases =
      new ConcurrentHashMap<>();
  private final Map<String, CompletableFuture<Outcome<StateHash>>> hashes = new HashMap<>();
  private final AtomicLong snapshots = new AtomicLong();
  private final AtomicLong restores = new AtomicLong();
  private volatile HostDirectory directory;
  private volatile boolean isOpen;
  private volatile String haltedBecause = "";

  /// The size of the volume that the host directory and the databases share, or 0 for no limit.
  private volatile long volumeBytes;

  /// The group whose next put ends this process, or empty.
  private volatile String crashGroup = "";

  private MetadataHost(NodeArguments arguments) throws RaftException {
    Report options = arguments.options();
    data = arguments.data();
    tls = OpenSslCa.tls(Path.of(options.text("tls")));
    String address = arguments.membership().address(NodeId.of(options.text("node")));
    GrpcTransport transport = GrpcTransport.builder().listen(address).tls(tls).build();
    host =
        arguments
            .hostBuilder(CLUSTER)
            .transport(
                new ProxyRoutingTransport(
                    transport, ChaosNode.addresses(options.text("routes")), null))
            .autopilot(
                AutopilotConfig.watching(Path.of(options.text("hosts")))
                    .withVoters((int) options.number("voters"))
                    .withDropAfter(Duration.ofSeconds(options.number("dropAfterSeconds"))))
            .disk(disk)
            .quiesceAfter(Duration.ofSeconds(1))
            .rebuildFromPeers(ChaosMonitor.TIMEOUT)
            .scrubPause(Duration.ofSeconds(3))
            .compareInterval(Duration.ofSeconds(5))
            .open();
    transport.serveAdmin(host);
  }

  public static void main(String[] args) throws IOException, RaftException {
    Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
      failure.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    MetadataHost self = new MetadataHost(NodeArguments.parse(args));
    // A rebuild waits for the peers, and the parent must get its answers meanwhile.
    Thread.ofPlatform().daemon().name("opener").start(self::openGroups);
    ParentLink.serve(line -> self.handle(line.split(" ", -1)).replace('\n', ' '));
    self.host.close();
    self.databases.values().forEach(RocksStateMachine::close);
  }

  static Path hostDirectory(Path data) {
    return data.resolve("raft");
  }

  /// Returns the file that shows that the process ended because of a `crash` request.
  static Path crashMarker(Path data) {
    return data.resolve("crashed");
  }

  static Path databaseDirectory(Path data, String group) {
    return data.resolve("database-" + group);
  }

  /// RocksDB's files count too, although only Bowline's own writes can be refused.
  private long freeBytes() {
    long size = volumeBytes;
    return size == 0 ? Long.MAX_VALUE : Math.max(0, size - usedBytes());
  }

  private long usedBytes() {
    return MetadataCluster.filesUnder(data).mapToLong(File::length).sum();
  }

  private void openGroups() {
    Factory factory = new Factory();
    GroupId root = GroupId.of(ROOT_GROUP);
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(SEGMENT_BYTES);
    try {
      directory = host.directory(hostDirectory(data), options, factory);
      factory.describe(host, root).storage(directory.place(root)).open();
      GroupsOutcome<GroupId> opened = directory.resumeAll(_ -> {}).join();
      if (!opened.isDone()) {
        throw new IllegalStateException("groups did not open: " + opened.problems());
      }
      isOpen = true;
    } catch (RaftException e) {
      throw new IllegalStateException(e);
    }
  }

  private String handle(String[] words) {
    return switch (words[0]) {
      case "status" -> status();
      case "stored-groups" ->
          directory.groups().stream().map(GroupId::value).collect(Collectors.joining(" "));
      case "resources" -> resources();
      case "threads" -> logThreads();
      case "disk" -> {
        disk.setMode(FillableDisk.Mode.valueOf(words[1]));
        yield OK;
      }
      case "crash" -> {
        crashGroup = words[1];
        yield OK;
      }
      case "database-disk" -> {
        databaseDisk.setMode(FillableDisk.Mode.valueOf(words[1]));
        yield OK;
      }
      case "limit-volume" -> {
        volumeBytes = usedBytes() + Long.parseLong(words[1]);
        yield OK;
      }
      case "enlarge-volume" -> {
        volumeBytes = 0;
        yield OK;
      }
      case "create" -> reply(GroupAdmin.of(host, SHORT_TIMEOUT).create(GroupId.of(words[1])));
      case "destroy" ->
          reply(
              GroupAdmin.of(host, SHORT_TIMEOUT)
                  .destroy(GroupId.of(words[1]), FoundingId.parse(words[2])));
      default -> administer(words[0], words[1], List.of(words).subList(2, words.length));
    };
  }

  private String administer(String action, String group, List<String> arguments) {
    RaftNode<?, ?> node = host.groups().get(GroupId.of(group));
    if (node == null) {
      return "refused=no_replica";
    }
    RaftAdmin admin = node.admin().within(CALL_TIMEOUT);
    return switch (action) {
      case "transfer" -> {
        TransferOutcome outcome = admin.transfer(NodeId.of(arguments.getFirst())).join();
        yield reply(outcome instanceof TransferOutcome.Done, outcome);
      }
      case "bootstrap" -> {
        MembershipOutcome outcome = admin.bootstrap().join();
        yield reply(outcome instanceof MembershipOutcome.Done, outcome);
      }
      case "usable-bytes" -> Long.toString(admin.usableBytes());
      case "backup" -> {
        BackupOutcome outcome = admin.backup(OutputStream.nullOutputStream()).join();
        yield reply(outcome instanceof BackupOutcome.Written, outcome);
      }
      case "start-hash" -> {
        hashes.put(group, admin.hashState(Long.parseLong(arguments.getFirst()), _ -> {}));
        yield OK;
      }
      case "await-hash" -> {
        Outcome<StateHash> outcome = hashes.remove(group).join();
        yield outcome instanceof Outcome.Committed<StateHash> hash
            ? "index=" + hash.index() + " hash=" + hash.reply().sha256()
            : "refused=" + word(outcome);
      }
      default -> throw new IllegalArgumentException("unknown request: " + action);
    };
  }

  private static String reply(CompletableFuture<GroupsOutcome<NodeId>> call) {
    // A group that exists is that of an earlier attempt.
    return reply(call.join().isDone() || call.join().existing() != null, call.join());
  }

  private static String reply(boolean isDone, Object outcome) {
    return isDone ? OK : outcome.toString();
  }

  /// Returns the host's status. The values of a group have its name and a dot as their prefix.
  private String status() {
    Map<String, Object> values = new LinkedHashMap<>();
    ScrubStatus scrub = host.scrubStatus();
    values.put("open", isOpen);
    values.put("halted", haltedBecause);
    values.put("scrubPasses", scrub.passes());
    values.put("repaired", scrub.repairedFiles());
    values.put("corrupt", String.join(";", scrub.problems()));
    values.put("refusedWrites", disk.refusedWrites());
    values.put("certificateDays", Math.round(tls.daysLeft()));
    values.put("snapshots", snapshots);
    values.put("restores", restores);
    host.groups()
        .forEach((group, node) ->
            describe(node.status().join())
                .forEach((name, value) -> values.put(group.value() + "." + name, value)));
    return line(values);
  }

  private static Map<String, Object> describe(NodeStatus status) {
    Membership membership = status.membership();
    Map<String, Object> values = new LinkedHashMap<>();
    values.put("role", status.role());
    values.put("term", status.term());
    values.put("lastIndex", status.lastIndex());
    values.put("applied", status.lastApplied());
    values.put("stateBytes", status.snapshots().databaseBytes().orElse(0));
    values.put("incarnation", status.incarnation());
    values.put("bootstrap", status.founding().state());
    values.put("isMember", membership.names(new Peer(status.self(), status.incarnation())));
    values.put("members", names(membership.members().stream()));
    values.put(
        "voters",
        names(membership.members().stream().filter(member -> member.role() == Member.Role.VOTER)));
    values.put("membershipIndex", status.membershipIndex());
    values.put("level", membership.settings().featureLevel());
    values.put("trouble", status.service().trouble().orElse(""));
    values.put("diverged", String.join(";", status.service().divergedFrom().values()));
    values.put(
        "failures",
        status.service().failures().stream()
            .map(failure -> failure.work() + ":" + failure.lastError())
            .collect(Collectors.joining(";")));
    status
        .service()
        .autopilot()
        .ifPresent(autopilot -> {
          values.put("nextStep", autopilot.nextStep().orElse(""));
          values.put("blockedBy", autopilot.blockedBy().orElse(""));
        });
    return values;
  }

  private static String names(Stream<Member> members) {
    return members.map(member -> member.id().value()).sorted().collect(Collectors.joining(","));
  }

  private String resources() {
    System.gc();
    long heapBytes =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .mapToLong(pool -> pool.getCollectionUsage().getUsed())
            .sum();
    var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    // RocksDB keeps each table file open, and their number varies with its compactions.
    long tableFiles =
        MetadataCluster.filesUnder(data).filter(file -> file.getName().endsWith(".sst")).count();
    return line(
        Map.of(
            "heapBytes",
            heapBytes,
            "threads",
            ManagementFactory.getThreadMXBean().getThreadCount(),
            "descriptors",
            system.getOpenFileDescriptorCount() - tableFiles));
  }

  private static String logThreads() {
    Thread.getAllStackTraces()
        .forEach((thread, frames) -> {
          System.err.println(thread);
          List.of(frames).forEach(frame -> System.err.println("\tat " + frame));
        });
    return OK;
  }

  private static String line(Map<String, Object> values) {
    return values.entrySet().stream()
        .map(value -> value.getKey() + "=" + word(value.getValue()))
        .collect(Collectors.joining(" "));
  }

  private static String word(Object value) {
    return value.toString().replace(' ', '_');
  }

  /// The service, with a crash point after a put has committed and before its reply is sent.
  private final class CrashingService extends MetadataService {
    private final String group;

    CrashingService(GroupId group) {
      super(HISTORY_SIZE);
      this.group = group.value();
    }

    @Override
    public Result apply(Command command, RocksTransaction tx) {
      if (command instanceof Put && group.equals(crashGroup)) {
        try {
          Files.createFile(crashMarker(data));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
        Runtime.getRuntime().halt(137);
      }
      return super.apply(command, tx);
    }
  }

  /// Keeps one database open for each replica, and counts the replicas' events.
  private final class Factory implements GroupFactory, RaftListener {
    @Override
    public GroupBuilder<?, ?> describe(RaftHost owner, GroupId group) {
      // A slow sink makes the publisher record its progress once for several changes.
      MetadataPublisher publisher = new MetadataPublisher((_, _) -> Thread.sleep(500));
      return owner
          .group(group, databases.computeIfAbsent(group, this::openDatabase))
          .commands(MetadataApi.COMMANDS)
          .replies(MetadataApi.RESULTS)
          .admit((submitter, command) -> submitter.isMember() || !(command instanceof Published))
          .whileLeader(LeaderTask.onThread("publisher", publisher))
          .config(
              RaftConfig.builder()
                  .heartbeatInterval(Duration.ofMillis(300))
                  .electionTimeout(ELECTION_TIMEOUT)
                  .tailCacheBytes(TAIL_CACHE_BYTES)
                  .build())
          .snapshots(SnapshotConfig.defaults().withEveryLogBytes(SNAPSHOT_INTERVAL_BYTES))
          .listener(this);
    }

    private RocksStateMachine<Command, Result> openDatabase(GroupId group) {
      try {
        return RocksOnDisk.open(
            databaseDirectory(data, group.value()),
            new CrashingService(group),
            DATABASE_MEMORY_BYTES,
            databaseDisk);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void destroyed(RaftHost owner, GroupId group) throws IOException {
      RocksStateMachine<Command, Result> database = databases.remove(group);
      if (database != null) {
        database.close();
      }
      ProcessCluster.wipe(databaseDirectory(data, group.value()));
    }

    @Override
    public void snapshotTaken(long index, long bytes) {
      snapshots.incrementAndGet();
    }

    @Override
    public void stateRestored(long index) {
      restores.incrementAndGet();
    }

    @Override
    public void halted(String reason) {
      haltedBecause = "a replica halted: " + reason;
    }
  }
}
