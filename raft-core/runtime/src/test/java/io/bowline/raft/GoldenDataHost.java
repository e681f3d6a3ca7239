package io.bowline.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A test host that writes or opens golden data: stored files that every later release must be able
/// to read. It builds client requests by hand with a fixed session key, so that a test of a later
/// release can retry a command in a stored session.
final class GoldenDataHost implements AutoCloseable {
  static final ClusterId CLUSTER = ClusterId.of("golden");
  static final GroupId GROUP = GroupId.of("journal");
  static final GroupId JOINED_GROUP = GroupId.of("joined");
  static final StorageOptions OPTIONS = StorageOptions.defaults().withSegmentBytes(64 << 10);
  static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  final RaftHost host;
  private final LoopbackNetwork.Endpoint endpoint;

  GoldenDataHost(LoopbackNetwork network, String node) throws RaftException {
    endpoint = (LoopbackNetwork.Endpoint) network.transport(node + ":1");
    host = RaftHost.builder().cluster(CLUSTER).node(NodeId.of(node)).transport(endpoint).open();
  }

  GroupBuilder<String, String> group(GroupId id, ConcatenatingStateMachine machine) {
    return host.group(id, machine)
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .storageOptions(OPTIONS)
        .applicationLevel(2)
        .config(
            RaftConfig.builder()
                .heartbeatInterval(Duration.ofMillis(30))
                // Each group has one voter, which a short timeout would only depose after a pause.
                .electionTimeout(Duration.ofSeconds(20))
                .proposalTimeout(Duration.ofNanos(TIMEOUT_NANOS))
                .build());
  }

  HostDirectory hostDirectory(Path path) throws RaftException {
    return hostDirectory(path, _ -> {});
  }

  HostDirectory hostDirectory(Path path, Consumer<GroupId> cleanup) throws RaftException {
    return host.directory(
        path,
        OPTIONS,
        new GroupFactory() {
          @Override
          public GroupBuilder<?, ?> describe(RaftHost unused, GroupId id) {
            return group(id, new ConcatenatingStateMachine());
          }

          @Override
          public void destroyed(RaftHost unused, GroupId id) {
            cleanup.accept(id);
          }
        });
  }

  /// Waits until the node serves linearizable reads, and returns its state: the concatenation of
  /// all applied commands.
  static String read(RaftNode<String, String> node) {
    Outcome<String> outcome =
        Polling.await()
            .atMost(Duration.ofNanos(TIMEOUT_NANOS))
            .until(() -> node.read("").join(), Outcome.Committed.class::isInstance);
    return ((Outcome.Committed<String>) outcome).reply();
  }

  ClientReply submit(SessionHeader header, String command) {
    return send(
        new ClientRequest.Command(
            2, GROUP, TIMEOUT_NANOS, header, Payload.of(command.getBytes(UTF_8))));
  }

  /// Sends a request on a new connection and waits for its reply. The request ID must be above 1,
  /// because the connection's handshake uses ID 1.
  ClientReply send(ClientRequest request) {
    CompletableFuture<ClientReply> result = new CompletableFuture<>();
    ClientHandshakes handshakes = new ClientHandshakes("client");
    TransportHandler.ReplySink sink =
        new TransportHandler.ReplySink() {
          @Override
          public void reply(List<ClientReply> replies) {
            replies.stream().filter(reply -> reply.id() == request.id()).forEach(result::complete);
          }

          @Override
          public Refusal checkCapacity() {
            return null;
          }

          @Override
          public ClientHandshakes handshakes() {
            return handshakes;
          }
        };
    endpoint
        .handler()
        .requests(List.of(new ClientRequest.Greet(1, GROUP, TIMEOUT_NANOS, null), request), sink);
    return result.orTimeout(TIMEOUT_NANOS, TimeUnit.NANOSECONDS).join();
  }

  /// Lists the contents of a stopped replica. It names each field instead of using `toString` of
  /// records, so that the listing stays the same when a later release adds a field.
  static List<String> describe(StorageProvider provider, GroupId group) throws IOException {
    List<String> lines = new ArrayList<>();
    try (RaftStorage storage =
        provider.resume(CLUSTER, group, NodeId.of("n1"), new SplittableRandom(1))) {
      Identity identity = storage.identity();
      add(lines, "identity", identity.incarnation(), identity.before(), identity.past().joined());
      add(lines, "boots", identity.startCounter(), identity.starts().nonces().getFirst());
      add(lines, "bootstrap", identity.founding().state(), identity.founding().id());
      describe(lines, identity.list());
      Peer vote = storage.ballot().votedFor();
      add(
          lines,
          "ballot",
          storage.ballot().term(),
          vote == null ? null : vote.id() + " " + vote.incarnation());
      storage.remembered().entrySet().stream()
          .sorted(Comparator.comparing(peer -> peer.getKey().toString()))
          .forEach(peer ->
              add(
                  lines,
                  "peer",
                  peer.getKey(),
                  peer.getValue().counter(),
                  peer.getValue().nonce()));
      SnapshotMeta snapshot = requireNonNull(storage.snapshots()).newest();
      if (snapshot != null) {
        add(
            lines,
            "snapshot",
            snapshot.last().index(),
            snapshot.last().term(),
            snapshot.replicatedTime());
        describe(lines, snapshot.membership().membership());
      }
      LogShape log = storage.log();
      for (long index = log.before().index() + 1; index <= log.last().index(); index++) {
        EntryBatch.Cursor entry = storage.read(index, 1).cursor();
        assertThat(entry.next()).isTrue();
        CRC32C crc = new CRC32C();
        crc.update(entry.payload());
        add(
            lines,
            "entry",
            entry.index(),
            entry.term(),
            entry.time(),
            entry.type(),
            crc.getValue());
      }
      log.memberships().forEach(entry -> describe(lines, entry.membership()));
    }
    return lines;
  }

  private static void describe(List<String> lines, Membership membership) {
    GroupSettings s = membership.settings();
    add(lines, "settings", s.sessionLifetimeNanos(), s.maxSessions(), s.maxRepliesPerSession());
    add(lines, "limits", s.maxReplyBytes(), s.leaseBoundNanos());
    add(lines, "levels", s.featureLevel(), s.applicationLevel());
    for (Member m : membership.members()) {
      add(lines, "member", m.id(), m.incarnation(), m.address(), m.role());
      add(lines, "traits", m.priority(), m.attributes(), m.featureLevel(), m.applicationLevel());
    }
    membership.removed().forEach(r -> add(lines, "removed", r.incarnation(), r.index()));
    Origin origin = membership.origin();
    add(lines, "origin", origin.readIndex(), origin.wish(), origin.done());
  }

  private static void add(List<String> lines, String name, @Nullable Object... fields) {
    lines.add(name + " " + Arrays.toString(fields));
  }

  @Override
  public void close() {
    host.close();
  }
}
