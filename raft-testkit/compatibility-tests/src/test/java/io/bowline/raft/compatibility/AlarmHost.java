package io.bowline.raft.compatibility;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.compatibility.GoldenDisaster.Layout;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.DateTable;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.StorageOptions;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// A host whose wall clock is shifted, with a service that uses dates. The same class file runs on
/// the last release and on this build.
final class AlarmHost implements AutoCloseable {
  private static final GroupId MAIN = GroupId.of("main");
  private static final Table<Long, String> EVENTS =
      Table.of("events", KeyCodec.int64(), Codec.utf8());
  private static final CommandType<String, String> NOTE =
      CommandType.of("note", Codec.utf8(), Codec.utf8());
  private static final CommandType<String, String> SET =
      CommandType.of("set", Codec.utf8(), Codec.utf8()).since(2);
  private static final QueryType<String, String> LIST =
      QueryType.of("list", Codec.utf8(), Codec.utf8());
  private static final DateTable<String> DUE = DateTable.of("due", KeyCodec.utf8());
  private static final RocksService SERVICE =
      RocksService.of(EVENTS)
          .command(NOTE, AlarmHost::append)
          .scan(LIST, (view, _) -> view.scan(EVENTS).map(row -> row.getValue()).toList().toString())
          .command(
              SET,
              (instant, tx) -> {
                DUE.schedule(tx, instant, Instant.parse(instant));
                return append("set at " + tx.now(), tx);
              })
          .timers(DUE, (instant, tx) -> append("fired " + instant + " at " + tx.now(), tx));

  private final NodeEnvironment environment = NodeEnvironment.real("alarms", null, new FileDisk());
  private final Membership members;
  private final RaftHost host;
  private final RaftNode<Command, Reply> node;

  AlarmHost(Path directory, Layout layout, String list, String id, Duration clockError)
      throws Exception {
    members = Membership.parse(list);
    GrpcTransport transport =
        GrpcTransport.builder().plaintext().listen(members.address(NodeId.of(id))).build();
    RaftHost.Builder builder =
        RaftHost.builder().cluster(ClusterId.of("alarms")).node(NodeId.of(id)).transport(transport);
    EnvironmentInjector.inject(
        builder,
        (NodeEnvironment)
            Proxy.newProxyInstance(
                NodeEnvironment.class.getClassLoader(),
                new Class<?>[] {NodeEnvironment.class},
                (_, method, arguments) ->
                    method.getName().equals("currentTimeMillis")
                        ? environment.currentTimeMillis() + clockError.toMillis()
                        : method.invoke(environment, arguments)));
    host = builder.open();
    transport.serveAdmin(host);
    StorageOptions options = StorageOptions.defaults().withSegmentBytes(64 << 10);
    boolean isNew = !Files.exists(Files.createDirectories(directory).resolve("main"));
    GroupFactory groups =
        (_, group) -> host.group(group, SERVICE).directory(directory.resolve(group.value()));
    HostDirectory shared = host.directory(directory.resolve("shared"), options, groups);
    var main = host.group(MAIN, SERVICE).directory(directory.resolve("main"));
    if (layout == Layout.HOST) {
      main.storage(shared.place(MAIN));
    } else {
      main.storageOptions(options);
    }
    node = isNew ? main.bootstrap(members) : main.resume();
    shared.resumeAll(_ -> {}).join();
  }

  private static String append(String event, RocksTransaction tx) {
    tx.put(EVENTS, tx.keys(EVENTS.range().reversed()).findFirst().orElse(0L) + 1, event);
    return event;
  }

  /// Arguments: `DIRECTORY LAYOUT MEMBERS ID CLOCK_ERROR`.
  public static void main(String[] args) throws Exception {
    try (var host =
        new AlarmHost(
            Path.of(args[0]), Layout.valueOf(args[1]), args[2], args[3], Duration.parse(args[4]))) {
      CounterProcess.serve(host::answer);
    }
  }

  String answer(String... request) {
    return String.valueOf(
        switch (request[0]) {
          case "note" -> node.propose(NOTE, request[1]).join();
          case "set" -> node.propose(SET, request[1]).join();
          case "list" ->
              node.readStale(LIST, "").join().toString().replaceAll(".*reply=(\\[.*?]).*", "$1");
          case "isLeader" -> node.isLeader();
          case "transfer" -> node.admin().transfer(NodeId.of(request[1])).join();
          case "raiseFeature" -> node.admin().raiseFeatureLevel(Membership.FEATURE_LEVEL).join();
          case "create" ->
              GroupAdmin.of(host, Duration.ofMinutes(1))
                  .create(GroupId.of(request[1]), members)
                  .join()
                  .problems();
          case "levels" ->
              host.groups().values().stream()
                  .map(one -> one.status().join().membership().settings().featureLevel())
                  .toList();
          default -> throw new IllegalArgumentException("unknown request " + List.of(request));
        });
  }

  @Override
  public void close() {
    host.close();
    environment.close();
  }
}
