package io.bowline.raft.systemtests;

import com.sun.management.UnixOperatingSystemMXBean;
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
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.examples.fixtures.OpenSslCa;
import io.bowline.raft.examples.lab.LocalCluster;
import io.bowline.raft.examples.lab.ParentLink;
import io.bowline.raft.examples.lab.Report;
import io.bowline.raft.examples.recipes.MetadataApi;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Published;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataPublisher;
import io.bowline.raft.examples.recipes.MetadataService;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.ScrubStatus;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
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
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Main class of a host that runs groups of the RocksDB metadata service, with mutual TLS, a host
 * directory and feature level 3. Its parent sends it an operator's calls, one per line.
 *
 * <p>It takes the arguments of {@link ChaosNode}, and {@code tls}, the directory of its
 * certificate. With {@code start=empty} it opens an empty host directory, as after a lost disk.
 */
final class MetadataHost {
  static final String CLUSTER = "metadata";
  static final String OK = "ok";

  /** The group that has a replica on every host, which lets any host manage another's replicas. */
  static final String SHARED_GROUP = "shared";

  /** The groups and their initial hosts, by node number. */
  static final Map<String, List<Integer>> INITIAL_HOSTS =
      Map.of(
          SHARED_GROUP, List.of(0, 1, 2, 3), "busy", List.of(0, 1, 2), "sparse", List.of(1, 2, 3));

  // Small limits make a modest load fill the caches, trim the history and compact the log.
  private static final long HISTORY_SIZE = 1_000;
  private static final long SEGMENT_BYTES = 512 << 10;
  private static final long SNAPSHOT_INTERVAL_BYTES = 32 << 10;
  private static final long TAIL_CACHE_BYTES = 128 << 10;
  private static final long DATABASE_MEMORY_BYTES = 16 << 20;

  /** Limits each operator's call. The parent repeats a call that has timed out. */
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);

  private final Path data;
  private final Map<NodeId, String> addresses;
  private final Tls tls;
  private final FillableDisk disk = new FillableDisk(new FileDisk());
  private final RaftHost host;
  private final Map<GroupId, RocksStateMachine<Command, Result>> databases =
      new ConcurrentHashMap<>();
  private final Map<String, CompletableFuture<Outcome<StateHash>>> hashes = new HashMap<>();
  private final AtomicLong snapshots = new AtomicLong();
  private final AtomicLong restores = new AtomicLong();
  private volatile String haltedBecause = "";

  /** The group whose next put ends this process, or empty. */
  private volatile String crashGroup = "";

  private MetadataHost(Report options) throws RaftException {
    data = Path.of(options.text("data"));
    addresses = ChaosNode.addresses(options.text("nodes"));
    tls = OpenSslCa.tls(Path.of(options.text("tls")));
    NodeId self = NodeId.of(options.text("node"));
    GrpcTransport transport = GrpcTransport.builder().listen(addresses.get(self)).tls(tls).build();
    host =
        RaftHost.builder()
            .cluster(ClusterId.of(CLUSTER))
            .node(self)
            .transport(
                new ProxyRoutingTransport(
                    transport, ChaosNode.addresses(options.text("routes")), null))
            .disk(disk)
            .rebuildFromPeers(ChaosMonitor.TIMEOUT)
            .scrubPause(Duration.ofSeconds(3))
            .compareInterval(Duration.ofSeconds(5))
            .open();
  }

  public static void main(String[] args) throws IOException, RaftException {
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, failure) -> {
          failure.printStackTrace();
          Runtime.getRuntime().halt(1);
        });
    Report options = Report.of(List.of(args));
    MetadataHost self = new MetadataHost(options);
    self.openGroups(options.text("start"));
    ParentLink.serve(line -> self.handle(line.split(" ", -1)).replace('\n', ' '));
    self.host.close();
    self.databases.values().forEach(RocksStateMachine::close);
  }

  static Path hostDirectory(Path data) {
    return data.resolve("raft");
  }

  /** Returns the file that shows that the process ended because of a {@code crash} request. */
  static Path crashMarker(Path data) {
    return data.resolve("crashed");
  }

  private Path databaseDirectory(GroupId group) {
    return data.resolve("database-" + group.value());
  }

  private void openGroups(String start) throws RaftException {
    Path path = hostDirectory(data);
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(SEGMENT_BYTES);
    HostDirectory directory =
        start.equals("later")
            ? host.resumeDirectory(path, options, new Factory())
            : host.directory(path, options, new Factory());
    GroupsOutcome<GroupId> opened =
        start.equals("first")
            ? directory.bootstrapOrResumeAll(initialGroups(), count -> {}).join()
            : directory.resumeAll(count -> {}).join();
    if (!opened.isDone()) {
      throw new IllegalStateException("groups did not open: " + opened.problems());
    }
  }

  private Map<GroupId, Membership> initialGroups() {
    List<Member> all =
        addresses.entrySet().stream()
            .map(node -> Member.voter(node.getKey(), node.getValue()))
            .toList();
    Map<GroupId, Membership> groups = new TreeMap<>();
    INITIAL_HOSTS.forEach(
        (group, hosts) -> {
          Membership members = Membership.of(hosts.stream().map(all::get).toArray(Member[]::new));
          if (members.member(host.node()) != null) {
            groups.put(GroupId.of(group), members.withFeatureLevel(3));
          }
        });
    return groups;
  }

  private String handle(String[] words) {
    return switch (words[0]) {
      case "status" -> status();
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
      case "undrain" -> {
        host.undrain();
        yield OK;
      }
      case "replace-host" -> {
        HostReplacement result =
            host.replaceLostReplicas(addresses, CALL_TIMEOUT, progress -> {}).join();
        yield reply(result.isDone(), result);
      }
      default -> administer(words[0], words[1], List.of(words).subList(2, words.length));
    };
  }

  private String administer(String action, String group, List<String> arguments) {
    GroupId id = GroupId.of(group);
    RaftAdmin admin =
        Objects.requireNonNull(host.groups().get(id), group).admin().within(CALL_TIMEOUT);
    return switch (action) {
      case "transfer" -> {
        TransferOutcome outcome = admin.transfer(NodeId.of(arguments.get(0))).join();
        yield reply(outcome instanceof TransferOutcome.Done, outcome);
      }
      case "join" -> reply(admin.groups().join(id, NodeId.of(arguments.get(0))).join());
      case "destroy" -> {
        FoundingId bootstrapId = admin.status().join().founding().founding();
        yield reply(
            admin.groups().destroy(id, bootstrapId, List.of(NodeId.of(arguments.get(0)))).join());
      }
      case "change" -> {
        MembershipOutcome outcome =
            change(
                    admin.at(Long.parseLong(arguments.get(0))),
                    arguments.subList(1, arguments.size()))
                .join();
        yield reply(outcome instanceof MembershipOutcome.Done, outcome);
      }
      case "start-hash" -> {
        hashes.put(group, admin.hashState(Long.parseLong(arguments.get(0)), bytes -> {}));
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

  private CompletableFuture<MembershipOutcome> change(RaftAdmin admin, List<String> words) {
    NodeId member = NodeId.of(words.get(1));
    return switch (words.get(0)) {
      case "demote" -> admin.demote(member);
      case "promote" -> admin.promote(member);
      case "replace" -> {
        NodeId successor = NodeId.of(words.get(2));
        yield admin.replace(member, successor, addresses.get(successor));
      }
      default -> throw new IllegalArgumentException("unknown change: " + words);
    };
  }

  private static String reply(GroupsOutcome<?> outcome) {
    return reply(outcome.isDone(), outcome);
  }

  private static String reply(boolean isDone, Object outcome) {
    return isDone ? OK : outcome.toString();
  }

  /** Returns the host's status. The values of a group have its name and a dot as their prefix. */
  private String status() {
    Map<String, Object> values = new LinkedHashMap<>();
    ScrubStatus scrub = host.scrubStatus();
    values.put("halted", haltedBecause);
    values.put("scrubPasses", scrub.passes());
    values.put("repaired", scrub.repairedFiles());
    values.put("corrupt", String.join(";", scrub.problems()));
    values.put("refusedWrites", disk.refusedWrites());
    values.put("certificateDays", Math.round(tls.daysLeft()));
    values.put("snapshots", snapshots);
    values.put("restores", restores);
    host.groups()
        .forEach(
            (group, node) ->
                describe(node.status().join())
                    .forEach((name, value) -> values.put(group.value() + "." + name, value)));
    return line(values);
  }

  private static Map<String, Object> describe(NodeStatus status) {
    Membership membership = status.membership();
    Member self = membership.member(new Peer(status.self(), status.incarnation()));
    Map<String, Object> values = new LinkedHashMap<>();
    values.put("role", status.role());
    values.put("term", status.term());
    values.put("lastIndex", status.lastIndex());
    values.put("applied", status.lastApplied());
    values.put("incarnation", status.incarnation());
    values.put("listedAs", self == null ? "" : self.role());
    values.put("members", membership.members().size());
    values.put("membershipIndex", status.membershipIndex());
    values.put("level", membership.settings().featureLevel());
    values.put("trouble", status.service().trouble().orElse(""));
    values.put("diverged", String.join(";", status.service().divergedFrom().values()));
    values.put(
        "silent",
        status.members().stream()
            .filter(member -> !member.alive())
            .map(member -> member.member().id().value())
            .collect(Collectors.joining(",")));
    return values;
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
        .forEach(
            (thread, frames) -> {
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

  /** The service, with a crash point after a put has committed and before its reply is sent. */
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

  /** Keeps one database open for each replica, and counts the replicas' events. */
  private final class Factory implements GroupFactory, RaftListener {
    @Override
    public GroupBuilder<?, ?> describe(RaftHost owner, GroupId group) {
      // A slow sink makes the publisher record its progress once for several changes.
      MetadataPublisher publisher = new MetadataPublisher((changes, token) -> Thread.sleep(500));
      return owner
          .group(group, databases.computeIfAbsent(group, this::openDatabase))
          .commands(MetadataApi.COMMANDS)
          .replies(MetadataApi.RESULTS)
          .admit((submitter, command) -> submitter.isMember() || !(command instanceof Published))
          .whileLeader(LeaderTask.onThread("publisher", publisher))
          .config(
              RaftConfig.builder()
                  .heartbeatInterval(Duration.ofMillis(200))
                  .tailCacheBytes(TAIL_CACHE_BYTES)
                  .build())
          .snapshots(SnapshotConfig.defaults().withEveryLogBytes(SNAPSHOT_INTERVAL_BYTES))
          .listener(this);
    }

    private RocksStateMachine<Command, Result> openDatabase(GroupId group) {
      try {
        return RocksStateMachine.open(
            databaseDirectory(group), new CrashingService(group), DATABASE_MEMORY_BYTES);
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
      LocalCluster.wipe(databaseDirectory(group));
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
