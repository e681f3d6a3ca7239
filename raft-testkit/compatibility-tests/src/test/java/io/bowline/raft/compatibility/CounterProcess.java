package io.bowline.raft.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.compatibility.JsonCounters.Increment;
import io.bowline.raft.compatibility.JsonCounters.Reply;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.storage.StorageOptions;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/// A node or client process of [MixedClusterTest]. It uses only the released API, so the same class
/// file runs on both versions. It answers each line of standard input with one line.
final class CounterProcess {
  static final String CLUSTER = "mixed";

  /// The nodes that bootstrap the group. Nodes with higher numbers join it.
  static final int INITIAL_NODES = 3;

  /// The system property that names the list of hosts, and so turns autopilot on.
  static final String HOSTS_PROPERTY = "hosts";

  /// The system property that lengthens the timeouts and lightens the load, for long runs.
  static final String RELAXED_PROPERTY = "relaxed";

  private static final boolean IS_RELAXED = Boolean.getBoolean(RELAXED_PROPERTY);
  private static final String HOSTS_FILE = System.getProperty(HOSTS_PROPERTY, "");
  private static final GroupId GROUP = GroupId.of("counters");

  /// Small segments, so that a snapshot soon lets the leader delete entries.
  private static final StorageOptions STORAGE =
      StorageOptions.defaults().withSegmentBytes(64 << 10);

  /// The features that a cluster uses.
  enum Setup {
    /// TLS, host directories on the nodes with odd numbers, and [JsonCounters].
    FULL,
    /// Like `FULL`, but plaintext, and with [RocksCounters] at feature level 3.
    DATABASE
  }

  private final Setup setup;
  private final List<String> addresses;
  private final Path directory;
  private final JsonCounters counters = new JsonCounters();
  private final AtomicLong databaseRestores = new AtomicLong();

  /// Set only on a node with [Setup#DATABASE].
  private RocksStateMachine<Increment, Reply> database;

  private CompletableFuture<Outcome<StateHash>> hash;

  /// Set once the test has created the second group.
  private RaftNode<Increment, Reply> secondGroup;

  private CounterProcess(Setup setup, List<String> addresses, Path directory) {
    this.setup = setup;
    this.addresses = addresses;
    this.directory = directory;
  }

  /// Arguments: `SETUP ADDRESSES DIRECTORY`, then `node NUMBER` or `client KEY`.
  public static void main(String[] args) throws Exception {
    CounterProcess process =
        new CounterProcess(
            Setup.valueOf(args[0]), List.of(args[1].split(",", -1)), Path.of(args[2]));
    if (args[3].equals("node")) {
      process.runNode(Integer.parseInt(args[4]));
    } else {
      process.runClient(args[4]);
    }
  }

  private void runNode(int number) throws Exception {
    if (setup == Setup.DATABASE) {
      database = RocksCounters.open(directory.resolve(id(number) + "-db"));
    }
    GrpcTransport.Builder transport = GrpcTransport.builder().listen(addresses.get(number));
    RaftHost.Builder builder = RaftHost.builder();
    if (!HOSTS_FILE.isEmpty()) {
      builder.autopilot(
          AutopilotConfig.watching(Path.of(HOSTS_FILE)).withDropAfter(Duration.ofSeconds(5)));
    }
    try (RaftHost host =
        builder
            .cluster(ClusterId.of(CLUSTER))
            .node(id(number))
            .transport(
                (setup == Setup.FULL ? transport.tls(tls(number)) : transport.plaintext()).build())
            .open()) {
      RaftNode<Increment, Reply> node = open(host, number);
      Path secondDirectory = directory.resolve(id(number) + "-second");
      if (Files.exists(secondDirectory)) {
        openSecondGroup(host, secondDirectory);
      }
      serve(request ->
          switch (request[0]) {
            case "createSecond" -> openSecondGroup(host, secondDirectory);
            case "incrementSecond" -> incrementSecondGroup();
            case "count" -> count(request[1]);
            case "state" -> counters.describe();
            case "restores" -> database == null ? counters.restores() : databaseRestores.get();
            case "lastIndex" -> node.status().join().lastIndex();
            case "level" -> node.status().join().membership().settings().featureLevel();
            case "diverged" -> node.status().join().service().divergedFrom();
            case "startHash" -> startHash(node, Long.parseLong(request[1]));
            case "hash" -> hash.join();
            case "isLeader" -> node.isLeader();
            case "transfer" -> node.admin().transfer(id(number(request))).join();
            case "snapshot" -> node.snapshot().join();
            case "add" ->
                node.admin().add(id(number(request)), addresses.get(number(request))).join();
            case "remove" -> node.admin().remove(id(number(request))).join();
            case "isServingVoter" -> isServingVoter(node.status().join());
            case "members" -> node.status().join().membership().describe();
            default -> throw new IllegalArgumentException("unknown request " + request[0]);
          });
    } finally {
      if (database != null) {
        database.close();
      }
    }
  }

  /// Leaves the group's settings to the defaults, which may differ between the versions.
  private String openSecondGroup(RaftHost host, Path data) {
    try {
      secondGroup =
          host.group(GroupId.of("second"), new JsonCounters())
              .commands(JacksonCodec.of(Increment.class))
              .replies(JacksonCodec.of(Reply.class))
              .directory(data)
              .bootstrapOrResume(initialMembers());
      // The release refuses this call, and forms the group without it.
      var _ = secondGroup.admin().within(Duration.ofMinutes(10)).bootstrap();
      return "opened";
    } catch (RaftException e) {
      throw new IllegalStateException("cannot open the second group", e);
    }
  }

  private long incrementSecondGroup() {
    try (var client = secondGroup.clientBuilder().timeout(Duration.ofMinutes(1)).open()) {
      return client.submit(Increment.numbered("second", 1)).join().orElseThrow().count();
    }
  }

  private Membership initialMembers() {
    Member[] members = new Member[INITIAL_NODES];
    Arrays.setAll(members, i -> Member.voter(id(i), addresses.get(i)));
    return Membership.of(members);
  }

  /// Whether this very replica votes and serves, and not only an earlier one with its ID.
  private static boolean isServingVoter(NodeStatus status) {
    Member self = status.membership().member(new Peer(status.self(), status.incarnation()));
    return self != null && self.role() == Member.Role.VOTER && status.service().trouble().isEmpty();
  }

  private long count(String key) {
    return database == null
        ? counters.count(key)
        : database.inspect(view -> RocksCounters.count(view, key));
  }

  private String startHash(RaftNode<?, ?> node, long afterIndex) {
    hash = node.admin().within(Duration.ofSeconds(15)).hashState(afterIndex, _ -> {});
    // The status is taken on the node's thread, so the request is registered when it returns.
    node.status().join();
    return "started";
  }

  private RaftNode<Increment, Reply> open(RaftHost host, int number) throws RaftException {
    Path data = directory.resolve(id(number).value());
    boolean hasData = Files.exists(data);
    GroupBuilder<Increment, Reply> group = describe(host);
    if (IS_RELAXED) {
      group.config(
          RaftConfig.builder()
              .heartbeatInterval(Duration.ofMillis(300))
              .electionTimeout(Duration.ofSeconds(3))
              .build());
    }
    HostDirectory shared = null;
    if (number % 2 == 1) {
      shared = host.directory(data, STORAGE, (_, _) -> describe(host));
      group.storage(shared.place(GROUP));
    } else {
      group.directory(data);
    }
    if (!HOSTS_FILE.isEmpty()) {
      RaftNode<Increment, Reply> node = group.open();
      if (shared != null) {
        shared.resumeAll(_ -> {}).join();
      }
      return node;
    }
    Membership initial = database == null ? initialMembers() : initialMembers().withFeatureLevel(3);
    if (number < INITIAL_NODES) {
      return hasData ? group.resume(initial) : group.bootstrap(initial);
    }
    // join() refuses a directory that autopilot created on a listed host.
    return hasData ? group.resume() : group.join();
  }

  private GroupBuilder<Increment, Reply> describe(RaftHost host) {
    return (database == null ? host.group(GROUP, counters) : describeDatabase(host))
        .commands(JacksonCodec.of(Increment.class))
        .replies(JacksonCodec.of(Reply.class))
        .storageOptions(STORAGE);
  }

  private GroupBuilder<Increment, Reply> describeDatabase(RaftHost host) {
    return host.group(GROUP, database)
        .snapshots(SnapshotConfig.defaults().withEveryLogBytes(16 << 10))
        .listener(
            new RaftListener() {
              @Override
              public void stateRestored(long index) {
                databaseRestores.incrementAndGet();
              }
            });
  }

  private Tls tls(int number) {
    Path files = directory.resolve("node").resolve(id(number).value());
    return Tls.of(files.resolve("tls.crt"), files.resolve("tls.key"), files.resolve("ca.crt"));
  }

  private static NodeId id(int number) {
    return NodeId.of("n" + number);
  }

  private static int number(String[] request) {
    return Integer.parseInt(request[1]);
  }

  /// Keeps incrementing the counter for `key` and checks the replies. No other client writes this
  /// key, so a lost or repeated write shows up as an unexpected count.
  private void runClient(String key) {
    try (GrpcClientTransport transport =
            setup == Setup.FULL
                ? GrpcClientTransport.builder().tls(tls(0)).build()
                : GrpcClientTransport.plaintext();
        RaftClient<Increment, Reply> client =
            RaftClient.builder()
                .cluster(ClusterId.of(CLUSTER))
                .group(GROUP)
                .commands(JacksonCodec.of(Increment.class))
                .replies(JacksonCodec.of(Reply.class))
                .addresses(addresses.subList(0, INITIAL_NODES))
                .timeout(Duration.ofMinutes(IS_RELAXED ? 3 : 1))
                .transport(transport)
                .open()) {
      AtomicLong acknowledged = new AtomicLong();
      AtomicBoolean stopped = new AtomicBoolean();
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(() -> {
            while (!stopped.get()) {
              long next = acknowledged.get() + 1;
              Increment increment = Increment.numbered(key, next);
              expect(next, client.submit(increment).join());
              expect(next, client.query(increment).join());
              acknowledged.set(next);
              LockSupport.parkNanos(IS_RELAXED ? 50_000_000 : 0);
            }
          });
      serve(request -> {
        if (request[0].equals("stop") || load.isDone()) {
          stopped.set(true);
          // Rethrow any failure of the workload, so that the process exits with it.
          load.join();
        }
        return switch (request[0]) {
          case "await" ->
              client
                  .await(JsonCounters.REACHES, acknowledged.get() + 5, Duration.ofMinutes(5))
                  .join();
          case "watch" ->
              client
                  .await(RocksCounters.REACHES, key + " " + request[1], Duration.ofMinutes(5))
                  .join();
          case "fill" -> client.submit(Increment.numbered(RocksCounters.BULK, 1)).join();
          default -> acknowledged.get();
        };
      });
    }
  }

  private static void expect(long count, Outcome<Reply> outcome) {
    if (!(outcome instanceof Outcome.Committed<Reply> committed)
        || committed.reply().count() != count) {
      throw new AssertionError("expected count " + count + ", but got " + outcome);
    }
  }

  /// Answers each line of standard input with one line, until the input ends.
  static void serve(Function<String[], Object> handler) {
    Object library = RaftHost.class.getProtectionDomain().getCodeSource().getLocation();
    new BufferedReader(new InputStreamReader(System.in, UTF_8))
        .lines()
        .map(line -> line.equals("library") ? library : handler.apply(line.split(" ", -1)))
        .forEach(System.out::println);
  }
}
