package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.GoldenDatabaseGroup.TIMEOUT;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.compatibility.Appointments.Appointment;
import io.bowline.raft.compatibility.Orders.Order;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.TransportHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The only member of a group of [Orders] and [Appointments], which is new, reopened or restored.
final class OrderNode implements AutoCloseable {
  static final String GROUP = "s0";

  private static final GroupId GROUP_ID = GroupId.of(GROUP);
  private static final SessionKey SESSION_KEY = new SessionKey(17, 42);

  private final RaftHost host;
  private final RaftNode<Command, Reply> node;
  private TransportHandler handler;

  /// The directory's name is also the cluster ID.
  OrderNode(Path directory) throws Exception {
    GrpcTransport grpc = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
    host =
        RaftHost.builder()
            .cluster(ClusterId.of(directory.getFileName().toString()))
            .node(NodeId.of("n0"))
            .transport(GoldenDatabaseGroup.intercept(grpc, Map.of(), started -> handler = started))
            .open();
    grpc.serveAdmin(host);
    boolean exists = Files.exists(directory);
    var group =
        host.group(GROUP_ID, Appointments.addTo(Orders.addTo(GoldenShards.SERVICE)))
            .directory(directory)
            .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10));
    node =
        exists
            ? group.resume()
            : group.bootstrap(Membership.parse("n0=" + address()).withFeatureLevel(3));
  }

  /// Returns the CLI command that restores the folder `archive` for this class to open.
  static String restoreCommand(String directory) {
    return "restore archive %s/raft --cluster %s --group %s --node n0 --address 127.0.0.1:7900"
        .formatted(directory, directory, GROUP);
  }

  String address() {
    return host.address();
  }

  long count(Order order) {
    return read(Orders.COUNT, order);
  }

  void book(Appointment appointment) {
    node.propose(Appointments.BOOK, appointment).join().orElseThrow();
  }

  Optional<Appointment> find(Instant start) {
    return read(Appointments.FIND, start);
  }

  private <Q, A> A read(QueryType<Q, A> type, Q request) {
    return await()
        .atMost(TIMEOUT)
        .until(() -> node.read(type, request).join(), Outcome::hasReply)
        .orElseThrow();
  }

  /// Returns the ID of a new session.
  long openSession() {
    return send(new ClientRequest.OpenSession(2, GROUP_ID, TIMEOUT.toNanos(), SESSION_KEY)).index();
  }

  /// Places an order, and keeps the replies to all of the session's commands cached.
  Reply place(long session, long sequence, Order order) {
    SessionHeader header = new SessionHeader(session, SESSION_KEY, sequence, 1);
    Payload command =
        Payload.of(Command.codec(List.of(Orders.PLACE)).encode(Orders.PLACE.command(order)));
    ClientReply.Done done =
        send(new ClientRequest.Command(2, GROUP_ID, TIMEOUT.toNanos(), header, command));
    return Reply.codec(List.of(Orders.PLACE)).decode(done.reply().view());
  }

  private ClientReply.Done send(ClientRequest request) {
    return GoldenDatabaseGroup.sendUntilDone(() -> handler, request);
  }

  @Override
  public void close() {
    host.close();
  }
}
