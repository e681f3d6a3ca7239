package io.bowline.raft.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimedRocksApplication;
import io.bowline.raft.rocksdb.TimerTable;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// The three members that write and open the golden databases. Member n1 has a host directory, and
/// the others have group directories. Requests are built by hand with a fixed session key, so that
/// a later release can retry a command in a stored session.
final class GoldenDatabaseGroup implements AutoCloseable {
  static final List<String> MEMBERS = List.of("n0", "n1", "n2");
  static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final GroupId GROUP = GroupId.of("notes");
  private static final SessionKey SESSION_KEY = new SessionKey(17, 42);
  private static final StorageOptions STORAGE =
      StorageOptions.defaults().withSegmentBytes(64 << 10);

  /// The commands are "note TEXT", "later SECONDS TEXT" and "tick". Each reply is all notes.
  static final class Notes implements TimedRocksApplication<String, String> {
    static final TimerTable<String> TIMERS = TimerTable.of("later", KeyCodec.utf8());
    private static final Table<Long, String> NOTES =
        Table.of("notes", KeyCodec.int64(), Codec.utf8());

    @Override
    public String apply(String command, RocksTransaction tx) {
      List<String> added = new ArrayList<>(TIMERS.removeDue(tx));
      String[] words = command.strip().split(" ", -1);
      if (words[0].equals("note")) {
        added.add(words[1]);
      } else if (words[0].equals("later")) {
        TIMERS.schedule(tx, words[2], Duration.ofSeconds(Long.parseLong(words[1])));
      }
      if (!added.isEmpty()) {
        tx.put(NOTES, tx.index(), String.join("", added));
      }
      return query("", tx);
    }

    @Override
    public String query(String any, RocksView view) {
      return view.scan(NOTES).map(Map.Entry::getValue).collect(Collectors.joining());
    }

    @Override
    public OptionalLong nextDeadline(RocksView view) {
      return TIMERS.nextDeadline(view);
    }

    @Override
    public String tick() {
      return "tick";
    }
  }

  private record Replica(
      RaftHost host, RaftNode<String, String> node, RocksStateMachine<String, String> state) {}

  private final Path directory;
  private final List<Integer> ports;
  private final Map<String, Replica> replicas = new ConcurrentHashMap<>();
  private final Map<String, TransportHandler> handlers = new ConcurrentHashMap<>();

  GoldenDatabaseGroup(Path directory) throws IOException {
    this.directory = directory;
    this.ports = Ports.free(MEMBERS.size());
  }

  static RocksStateMachine<String, String> openDatabase(Path directory) throws IOException {
    return RocksStateMachine.open(directory, new Notes(), 4 << 20);
  }

  /// Starts all members, at feature level 3 if the group is new.
  void start(boolean isNew) throws Exception {
    for (String id : MEMBERS) {
      RocksStateMachine<String, String> state = openDatabase(directory.resolve(id + "-db"));
      RaftHost host =
          RaftHost.builder()
              .cluster(ClusterId.of("golden"))
              .node(NodeId.of(id))
              .transport(transport(id, ports, handler -> handlers.put(id, handler)))
              .open();
      GroupBuilder<String, String> group =
          host.group(GROUP, state)
              .commands(Codec.utf8())
              .replies(Codec.utf8())
              .storageOptions(STORAGE)
              .snapshots(SnapshotConfig.defaults().withEveryLogBytes(50_000));
      if (id.equals("n1")) {
        group.storage(host.directory(directory.resolve(id), STORAGE, (_, _) -> group).place(GROUP));
      } else {
        group.directory(directory.resolve(id));
      }
      Membership members = Membership.parse("n0=n0:1,n1=n1:1,n2=n2:1").withFeatureLevel(3);
      replicas.put(id, new Replica(host, isNew ? group.bootstrap(members) : group.resume(), state));
    }
  }

  /// The stored addresses are placeholders, which this transport replaces with today's ports.
  static Transport transport(String id, List<Integer> ports, Consumer<TransportHandler> onStart) {
    Transport grpc =
        GrpcTransport.builder().plaintext().listen(address(id, ports)).advertise(id + ":1").build();
    Map<NodeId, List<String>> peers =
        MEMBERS.stream()
            .filter(peer -> !peer.equals(id))
            .collect(Collectors.toMap(NodeId::of, peer -> List.of(address(peer, ports))));
    return intercept(grpc, peers, onStart);
  }

  /// Returns a transport that dials only the given addresses, and reveals the host's handler.
  static Transport intercept(
      Transport grpc, Map<NodeId, List<String>> peers, Consumer<TransportHandler> onStart) {
    return (Transport)
        Proxy.newProxyInstance(
            Transport.class.getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, args) -> {
              if (method.getName().equals("start")) {
                onStart.accept((TransportHandler) args[1]);
              } else if (method.getName().equals("peers")) {
                args[1] = peers;
              }
              return method.invoke(grpc, args);
            });
  }

  private static String address(String id, List<Integer> ports) {
    return "127.0.0.1:" + ports.get(MEMBERS.indexOf(id));
  }

  /// Returns the notes that a member has applied.
  String notes(String id) {
    return replicas.get(id).state().inspect(view -> new Notes().query("", view));
  }

  int featureLevel(String id) {
    return replicas.get(id).node().status().join().membership().settings().featureLevel();
  }

  /// Returns the ID of a new session.
  long openSession() {
    return send(new ClientRequest.OpenSession(2, GROUP, TIMEOUT.toNanos(), SESSION_KEY)).index();
  }

  /// Submits a command, and keeps the replies to all of the session's commands cached.
  String submit(long session, long sequence, String command) {
    SessionHeader header = new SessionHeader(session, SESSION_KEY, sequence, 1);
    Payload payload = Payload.of(command.getBytes(UTF_8));
    ClientReply.Done done =
        send(new ClientRequest.Command(2, GROUP, TIMEOUT.toNanos(), header, payload));
    return UTF_8.decode(done.reply().view()).toString();
  }

  private ClientReply.Done send(ClientRequest request) {
    return sendUntilDone(() -> handlers.get(leader()), request);
  }

  static ClientReply.Done sendUntilDone(Supplier<TransportHandler> leader, ClientRequest request) {
    return (ClientReply.Done)
        await()
            .atMost(TIMEOUT)
            .pollDelay(Duration.ZERO)
            .until(() -> send(leader.get(), request), ClientReply.Done.class::isInstance);
  }

  private String leader() {
    return replicas.keySet().stream()
        .filter(id -> replicas.get(id).node().isLeader())
        .findAny()
        .orElse("n0");
  }

  private static ClientReply send(TransportHandler handler, ClientRequest request)
      throws Exception {
    CompletableFuture<ClientReply> result = new CompletableFuture<>();
    ClientHandshakes handshakes = new ClientHandshakes("client");
    handler.requests(
        List.of(new ClientRequest.Greet(1, request.group(), TIMEOUT.toNanos(), null), request),
        new TransportHandler.ReplySink() {
          @Override
          public void reply(List<ClientReply> replies) {
            replies.stream().filter(one -> one.id() == request.id()).forEach(result::complete);
          }

          @Override
          public Refusal checkCapacity() {
            return null;
          }

          @Override
          public ClientHandshakes handshakes() {
            return handshakes;
          }
        });
    return result.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  void stop(String id) {
    Replica replica = replicas.remove(id);
    replica.host().close();
    replica.state().close();
  }

  @Override
  public void close() {
    List.copyOf(replicas.keySet()).forEach(this::stop);
  }
}
