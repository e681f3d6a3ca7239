package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests a client that is far from its group, and counts its round trips in virtual time.
class RaftClientDistanceTest extends RaftClientTestBase {
  /// TCP, HTTP/2 settings and the hello.
  private static final int PLAINTEXT_DIAL = 3;

  private static final int TLS_DIAL = 4;

  @ParameterizedTest
  @CsvSource({"260,true", "260,false", "450,true", "450,false", "900,true", "900,false"})
  void writesAlthoughConnectingTakesLongerThanTheAttemptTimeout(int millis, boolean standby) {
    for (String leader : List.of("a", "b", "c")) {
      DistantGroup group = new DistantGroup(Duration.ofMillis(millis), TLS_DIAL, leader);
      RaftClient<String, String> far =
          builder().transport(group).standby(standby).timeout(Duration.ofSeconds(30)).open();

      firstWrite(far);
      time.settle();

      assertThat(group.unclosed).containsExactly(leader);
    }
  }

  @Test
  void closesConnectionThatTheTransportNeverOpens() {
    outcomes.add(client.submit("x"));
    ScriptedConnection first = nodes.last();

    time.advance(ATTEMPT.multipliedBy(2));
    assertThat(first.closedByClient).isFalse();
    assertThat(first.retired).isTrue();

    time.advance(ATTEMPT.multipliedBy(7));
    assertThat(first.closedByClient).isTrue();

    time.advance(TIMEOUT);
    assertThat(nodes.connections).filteredOn(connection -> !connection.closedByClient).hasSize(1);
  }

  @Test
  void firstWriteAtTheLeaderTakesFourRoundTrips() {
    Duration roundTrip = Duration.ofMillis(200);
    DistantGroup group = new DistantGroup(roundTrip, PLAINTEXT_DIAL, "a");

    Duration taken = firstWrite(builder().transport(group).addresses(List.of("a")).open());

    assertThat(taken).isEqualTo(roundTrip.multipliedBy(4));
  }

  @Test
  void firstWriteByWayOfAFollowerTakesOneMoreRoundTrip() {
    Duration roundTrip = Duration.ofMillis(200);
    List<Long> roundTrips = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      DistantGroup group = new DistantGroup(roundTrip, PLAINTEXT_DIAL, "a");
      roundTrips.add(
          firstWrite(builder().transport(group).standby(true).open()).dividedBy(roundTrip));
    }

    assertThat(roundTrips).containsOnly(4L, 5L);
  }

  @Test
  void nearbyClientDialsOneAddress() {
    DistantGroup group = new DistantGroup(Duration.ofMillis(1), TLS_DIAL, "a");
    RaftClient<String, String> near = builder().transport(group).standby(true).open();

    firstWrite(near);

    assertThat(near.stats().connects()).isEqualTo(1 + near.stats().redirects());
  }

  @Test
  void sessionIsOpenedAgainIfItsReplyOvertakesTheHandshakeReply() {
    nodes.bootstrapId = null;
    outcomes.add(client.submit("x"));
    ScriptedConnection connection = nodes.last().open();

    connection.openSession(7);
    connection.reply(
        new ClientReply.Founded(connection.received().getFirst().id(), new FoundingId(1, 2)));
    connection.openSession(9);

    assertThat(connection.lastCommand().session().session()).isEqualTo(9);
  }

  /// Lets a new client's first dial take so long that it dials the other two addresses as well.
  private List<ScriptedConnection> dialAllAddresses(RaftClient<String, String> far) {
    outcomes.add(far.query("x"));
    time.advance(ATTEMPT.dividedBy(5));
    assertThat(nodes.connections).hasSize(3);
    return nodes.connections.stream().map(ScriptedConnection::open).toList();
  }

  @Test
  void redirectTakesTheOpenSpareConnectionToTheLeader() {
    List<ScriptedConnection> dials = dialAllAddresses(builder().standby(true).open());
    ScriptedConnection follower = dials.get(0);
    ScriptedConnection leader = dials.get(2);

    follower.notLeader(follower.lastRequest(), leader.address);

    assertThat(leader.received()).hasSize(1);
    assertThat(nodes.connections).isEqualTo(dials);
  }

  /// An open spare replaces a dial, but its node may have failed while the client was idle.
  @Test
  void callAfterAnIdlePeriodDoesNotWaitOnAnOldSpareConnection() {
    RaftClient<String, String> far = builder().standby(true).open();
    ScriptedConnection first = dialAllAddresses(far).getFirst();
    first.refuse(first.lastRequest(), new Refusal.Invalid("unknown query"));
    time.advance(ATTEMPT.multipliedBy(5));

    outcomes.add(far.query("x"));
    first.notLeader(first.lastRequest(), "d");
    ScriptedConnection leader = nodes.last().open();

    assertThat(leader.address).isEqualTo("d");
    assertThat(leader.received()).hasSize(1);
  }

  @Test
  void slowDialLeavesTheHandshakeItsWholeAttemptTimeout() {
    nodes.bootstrapId = null;
    outcomes.add(client.query("x"));
    time.advance(ATTEMPT.minusMillis(100));
    ScriptedConnection connection = nodes.last().open();
    ClientRequest handshake = connection.lastRequest();

    time.advance(ATTEMPT.dividedBy(2));
    connection.reply(new ClientReply.Founded(handshake.id(), new FoundingId(1, 2)));

    assertThat(connection.lastRequest()).isInstanceOf(ClientRequest.Query.class);
  }

  /// Returns how long the client's first write took to commit.
  private Duration firstWrite(RaftClient<String, String> far) {
    Duration start = time.elapsed();
    CompletableFuture<Outcome<String>> outcome = far.submit("x");
    while (!outcome.isDone()) {
      time.advance(Duration.ofMillis(1));
    }
    assertThat(outcome.join()).isInstanceOf(Outcome.Committed.class);
    return time.elapsed().minus(start);
  }

  /// A healthy group whose members are all one round trip from the client.
  private final class DistantGroup implements ClientTransport {
    final List<String> unclosed = new ArrayList<>();
    private final Duration roundTrip;
    private final int dialRoundTrips;
    private final String leader;

    DistantGroup(Duration roundTrip, int dialRoundTrips, String leader) {
      this.roundTrip = roundTrip;
      this.dialRoundTrips = dialRoundTrips;
      this.leader = leader;
    }

    @Override
    public Connection connect(String address, Listener listener) {
      unclosed.add(address);
      List<ClientRequest> first = listener.takeFirstRequests();
      time.after(
          roundTrip.multipliedBy(dialRoundTrips),
          () -> {
            listener.opened();
            first.forEach(request -> listener.replies(List.of(answer(address, request))));
          });
      return new Connection() {
        private boolean closed;

        @Override
        public boolean send(List<ClientRequest> batch) {
          List<ClientReply> replies = batch.stream().map(one -> answer(address, one)).toList();
          time.after(roundTrip, () -> listener.replies(replies));
          return true;
        }

        @Override
        public void close() {
          if (!closed) {
            closed = true;
            unclosed.remove(address);
            listener.closed("closed by the client");
          }
        }
      };
    }

    private ClientReply answer(String address, ClientRequest request) {
      if (request instanceof ClientRequest.Greet) {
        return new ClientReply.Founded(request.id(), new FoundingId(1, 2));
      }
      return address.equals(leader)
          ? new ClientReply.Done(request.id(), 7, Payload.EMPTY)
          : new ClientReply.Refused(
              request.id(), new Refusal.NotLeader(), NodeId.of(leader), leader);
    }

    @Override
    public void close() {}
  }
}
