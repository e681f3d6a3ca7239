package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.host.InboundRouter;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how a node handles remote client requests, including that it refuses clients of a
/// different group with the same name (identity.md rule 20).
class ClientRequestBatchTest {
  private static final GroupId GROUP = GroupId.of("sums");
  private static final FoundingId OTHER = new FoundingId(1, 2);
  private static final long TIMEOUT = Polling.PATIENCE.toNanos();

  @TempDir Path directory;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private RaftHost host;
  private RaftNode<String, Long> node;

  @BeforeEach
  void open() throws Exception {
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .transport(network.transport("local:1"))
            .open();
    node = open("a");
  }

  private RaftNode<String, Long> open(String name) throws RaftException {
    RaftNode<String, Long> opened =
        host.group(GROUP, new RunningTotalStateMachine())
            .commands(new FailingCodec())
            .replies(Codec.int64())
            .config(OneNodeGroups.CONFIG)
            .directory(directory.resolve(name))
            .bootstrap(Membership.of(Member.voter(NodeId.of("n1"), "local:1")));
    OneNodeGroups.commit(() -> opened, "0");
    return opened;
  }

  @AfterEach
  void close() {
    host.close();
    network.close();
  }

  @Test
  void refusesRequestsBeforeTheHandshake() throws Exception {
    Client client = new Client();

    client.send(query(1), new ClientRequest.Greet(2, GROUP, TIMEOUT, null), query(3));

    assertThat(client.awaitReply(1)).isInstanceOf(ClientReply.Refused.class);
    assertThat(client.awaitReply(2)).isEqualTo(new ClientReply.Founded(2, bootstrapId(), 4 << 20));
    assertThat(client.awaitReply(3)).isInstanceOf(ClientReply.Done.class);
  }

  @Test
  void refusesClientThatExpectsADifferentGroupWithTheSameName() throws Exception {
    Client client = new Client();

    client.send(
        new ClientRequest.Greet(1, GROUP, TIMEOUT, null),
        new ClientRequest.Greet(2, GROUP, TIMEOUT, OTHER),
        query(3));

    Refusal refusal = ((ClientReply.Refused) client.awaitReply(2)).refusal();
    assertThat(refusal).isEqualTo(new Refusal.OtherFounding(OTHER, bootstrapId()));
    assertThat(refusal.retryable()).isFalse();
    assertThat(client.awaitReply(3)).isInstanceOf(ClientReply.Refused.class);
  }

  @Test
  void handshakeDoesNotCarryOverToARecreatedGroup() throws Exception {
    Client client = new Client();
    client.send(new ClientRequest.Greet(1, GROUP, TIMEOUT, bootstrapId()), query(2));
    assertThat(client.awaitReply(2)).isInstanceOf(ClientReply.Done.class);
    // Change the group identity recorded for this connection, as if the group had been destroyed
    // and recreated since the handshake.
    client.handshakes.record(GROUP, OTHER);

    client.send(query(3));

    Refusal refusal = ((ClientReply.Refused) client.awaitReply(3)).refusal();
    assertThat(refusal).isEqualTo(new Refusal.OtherFounding(OTHER, bootstrapId()));
  }

  @Test
  void refusedRetryHasUnknownOutcomeIfAnEarlierAttemptWasApplied() throws Exception {
    RaftSession<String, Long> session =
        ((Outcome.Committed<RaftSession<String, Long>>) node.openSession().get()).reply();
    long applied = session.nextSequence();
    long never = session.nextSequence();
    assertThat(session.propose(applied, "5").get()).isInstanceOf(Outcome.Committed.class);
    node.close();

    for (int i = 0; i < 2; i++) {
      assertThat(session.propose(applied, "5").get()).isInstanceOf(Outcome.Unknown.class);
      assertThat(session.propose(never, "7").get()).isInstanceOf(Outcome.NotCommitted.class);
    }
  }

  /// An undecodable command in the log would halt every replica permanently.
  @Test
  void undecodableCommandIsRefusedBeforeAppend() throws Exception {
    Client client = new Client();
    SessionHeader any = new SessionHeader(1, new SessionKey(1, 2), 1, 1);
    long last = node.status().get().lastIndex();

    client.send(
        new ClientRequest.Greet(1, GROUP, TIMEOUT, null),
        new ClientRequest.Command(2, GROUP, TIMEOUT, any, bytes("bad")));

    assertThat(((ClientReply.Refused) client.awaitReply(2)).refusal())
        .isInstanceOf(Refusal.Invalid.class);
    assertThat(node.status().get().lastIndex()).isEqualTo(last);
    assertThat(node.propose("5").get()).isInstanceOf(Outcome.Committed.class);
  }

  /// An `OutOfMemoryError` from the codec must halt the node without propagating to the calling
  /// thread, which belongs to the transport and also serves other groups.
  @Test
  void outOfMemoryInCodecHaltsNodeButSparesTransportThread() throws Exception {
    Client client = new Client();
    SessionHeader any = new SessionHeader(1, new SessionKey(1, 2), 1, 1);

    new InboundRouter(host.node(), host.nodes, host.services, _ -> false)
        .requests(
            List.of(
                new ClientRequest.Greet(1, GROUP, TIMEOUT, null),
                new ClientRequest.Command(2, GROUP, TIMEOUT, any, bytes("huge"))),
            client);

    await()
        .untilAsserted(() ->
            assertThat(node.status().get().haltedBecause())
                .contains("OutOfMemoryError: a huge one"));
  }

  @Test
  void throwingConnectionDoesNotAffectOtherClients() throws Exception {
    for (Error thrown : List.of(new AssertionError("gone"), new StackOverflowError())) {
      Client broken = new Client();
      Client other = new Client();
      broken.send(new ClientRequest.Greet(1, GROUP, TIMEOUT, null));
      other.send(new ClientRequest.Greet(1, GROUP, TIMEOUT, null));
      broken.awaitReply(1);
      broken.thrown = thrown;

      broken.send(query(2));
      other.send(query(2));

      assertThat(other.awaitReply(2)).isInstanceOf(ClientReply.Done.class);
      assertThat(node.propose("5").get()).isInstanceOf(Outcome.Committed.class);
    }
  }

  /// Sends a request without a handshake, to an existing or an unknown group. Either is refused
  /// immediately, on the transport's thread. Sending that refusal throws, and the exception must
  /// not reach the transport.
  @ParameterizedTest
  @ValueSource(strings = {"sums", "unknown"})
  void exceptionWhileSendingAReplyDoesNotPropagateToTheTransportThread(String group) {
    Client broken = new Client();
    broken.thrown = new AssertionError("gone");
    ClientRequest ungreeted = new ClientRequest.Query(1, GroupId.of(group), TIMEOUT, bytes("sum"));

    assertThatCode(() -> broken.send(ungreeted)).doesNotThrowAnyException();
  }

  @Test
  void queryIsRefusedAndNodeKeepsServingWhenReplyBufferCheckThrows() throws Exception {
    Client broken =
        new Client() {
          @Override
          public Refusal checkCapacity() {
            throw new IllegalStateException("gone");
          }
        };

    broken.send(new ClientRequest.Greet(1, GROUP, TIMEOUT, null), query(2));

    assertThat(broken.awaitReply(2)).isInstanceOf(ClientReply.Refused.class);
    assertThat(node.propose("5").get()).isInstanceOf(Outcome.Committed.class);
  }

  /// A client cannot use a session unless it knows the session key.
  @Test
  void commandWithWrongSessionKeyHasNoEffect() throws Exception {
    RaftSession<String, Long> session =
        ((Outcome.Committed<RaftSession<String, Long>>) node.openSession().get()).reply();
    Client impostor = new Client();
    SessionHeader guessed =
        new SessionHeader(session.id(), new SessionKey(1, 2), 1, Long.MAX_VALUE >>> 2);

    impostor.send(
        new ClientRequest.Greet(1, GROUP, TIMEOUT, null),
        new ClientRequest.Command(2, GROUP, TIMEOUT, guessed, bytes("100")));

    assertThat(((ClientReply.Refused) impostor.awaitReply(2)).refusal())
        .isInstanceOf(Refusal.SessionExpired.class);
    assertThat(session.propose("5").get()).isInstanceOf(Outcome.Committed.class);
    assertThat(node.read("sum").get())
        .isInstanceOfSatisfying(
            Outcome.Committed.class, sum -> assertThat(sum.reply()).isEqualTo(5L));
  }

  @Test
  void lateAttemptOfAnAbandonedCommandDoesNotReportTheSessionAsExpired() throws Exception {
    RaftSession<String, Long> session =
        ((Outcome.Committed<RaftSession<String, Long>>) node.openSession().get()).reply();
    SessionHeader abandoned =
        new SessionHeader(session.id(), session.key(), session.nextSequence(), 1);
    session.forget(abandoned.sequence());
    assertThat(session.propose("5").get()).isInstanceOf(Outcome.Committed.class);
    Client late = new Client();

    late.send(
        new ClientRequest.Greet(1, GROUP, TIMEOUT, null),
        new ClientRequest.Command(2, GROUP, TIMEOUT, abandoned, bytes("100")));

    assertThat(((ClientReply.Refused) late.awaitReply(2)).refusal())
        .isInstanceOf(Refusal.Invalid.class);
  }

  private FoundingId bootstrapId() {
    return Objects.requireNonNull(node.runtime().bootstrapId());
  }

  private static Payload bytes(String text) {
    return Payload.of(text.getBytes(StandardCharsets.UTF_8));
  }

  private static ClientRequest query(long id) {
    return new ClientRequest.Query(id, GROUP, TIMEOUT, bytes("sum"));
  }

  /// A codec that fails to decode the commands "bad" and "huge".
  private static final class FailingCodec implements Codec<String> {
    @Override
    public byte[] encode(String value) {
      return Codec.utf8().encode(value);
    }

    @Override
    public String decode(ByteBuffer bytes) {
      String value = Codec.utf8().decode(bytes);
      if (value.equals("bad")) {
        throw new IllegalArgumentException("no bad ones");
      }
      if (value.equals("huge")) {
        throw new OutOfMemoryError("a huge one");
      }
      return value;
    }
  }

  /// A fake client connection that records its replies.
  private class Client implements ReplySink {
    final ClientHandshakes handshakes = new ClientHandshakes();
    private final LinkedBlockingQueue<ClientReply> replies = new LinkedBlockingQueue<>();
    private final List<ClientReply> seen = new ArrayList<>();
    volatile @Nullable Error thrown;

    void send(ClientRequest... requests) {
      new InboundRouter(host.node(), host.nodes, host.services, _ -> false)
          .requests(List.of(requests), this);
    }

    ClientReply awaitReply(long id) throws InterruptedException {
      while (seen.stream().noneMatch(reply -> reply.id() == id)) {
        seen.add(Objects.requireNonNull(replies.poll(60, TimeUnit.SECONDS), "no answer"));
      }
      return seen.stream().filter(reply -> reply.id() == id).findFirst().orElseThrow();
    }

    @Override
    public void reply(List<ClientReply> answers) {
      Error error = thrown;
      if (error != null) {
        throw error;
      }
      replies.addAll(answers);
    }

    @Override
    public Refusal checkCapacity() {
      return null;
    }

    @Override
    public ClientHandshakes handshakes() {
      return handshakes;
    }
  }
}
