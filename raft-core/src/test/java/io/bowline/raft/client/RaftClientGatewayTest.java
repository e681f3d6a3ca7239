package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests clients that are configured with an address that is no member's. Most are outside the
 * members' network, which drops their packets without an error.
 */
class RaftClientGatewayTest extends RaftClientTestBase {
  private static final List<String> MEMBERS = List.of("n1", "n2", "n3", "n4", "n5");
  private static final String LEADER = "n5";

  /** The number of network connections that the load balancer has seen, minus one. */
  private int redials;

  /** A round-robin load balancer, reached over a connection that other clients keep open. */
  private String balance(String address) {
    return MEMBERS.get(redials % MEMBERS.size());
  }

  /** Runs one query. {@code route} maps an address other than a member's to a node. */
  private Outcome<String> query(
      RaftClientBuilder<String, String> builder, UnaryOperator<String> route) {
    int served = nodes.connections.size();
    RaftClient<String, String> outside = builder.standby(true).open();
    CompletableFuture<Outcome<String>> outcome = outside.query("x");
    for (; !outcome.isDone(); time.advance(Duration.ofMillis(5))) {
      while (served < nodes.connections.size()) {
        ScriptedConnection connection = nodes.connections.get(served++);
        if (!MEMBERS.contains(connection.address)) {
          answer(connection.open(), route.apply(connection.address));
          redials += connection.retired ? 1 : 0;
        }
      }
    }
    outside.close();
    return outcome.join();
  }

  private void answer(ScriptedConnection connection, String node) {
    ClientRequest request = connection.lastRequest();
    connection.reply(new ClientReply.Members(new FoundingId(1, 2), 1, MEMBERS));
    if (node.equals(LEADER)) {
      connection.done(request, 9, "");
    } else {
      connection.notLeader(request, LEADER);
    }
  }

  @Test
  void findsTheLeaderThroughALoadBalancer() {
    assertThat(query(builder().addresses(List.of("balancer")), this::balance).hasReply()).isTrue();
    assertThat(time.elapsed()).isLessThan(ATTEMPT.multipliedBy(2));
  }

  @Test
  void findsTheLeaderThroughALoadBalancerThatIsListedWithAnUnreachableMember() {
    RaftClientBuilder<String, String> builder = builder().addresses(List.of("balancer", "n1"));

    assertThat(query(builder, this::balance).hasReply()).isTrue();
  }

  /** A balancer that picks members at random can offer many followers before the leader. */
  @Test
  void listingAMemberDoesNotShortenTheSearchThroughALoadBalancer() {
    RaftClientBuilder<String, String> builder = builder().addresses(List.of("balancer", "n1"));

    assertThat(query(builder, address -> redials < 12 ? "n2" : LEADER).hasReply()).isTrue();
    assertThat(nodes.connections).filteredOn(dial -> dial.address.equals(LEADER)).hasSize(1);
  }

  @Test
  void findsTheLeaderAtAnyPublishedPortWithoutReplacingSharedConnections() {
    List<String> ports = MEMBERS.stream().map(member -> "port-" + member).toList();
    for (int i = 0; i < 20; i++) {
      assertThat(query(builder().addresses(ports), port -> port.substring(5)).hasReply()).isTrue();
    }
    assertThat(redials).isZero();
  }

  @Test
  void configuredAddressesOnlyDialsNoMember() {
    RaftClientBuilder<String, String> builder =
        builder().addresses(List.of("balancer")).configuredAddressesOnly(true);

    assertThat(query(builder, this::balance).hasReply()).isTrue();
    assertThat(nodes.connections).allMatch(connection -> connection.address.equals("balancer"));
  }

  /** The leader is at a configured address, or at one that the client has only learned. */
  @ParameterizedTest
  @ValueSource(strings = {"n2", "n4"})
  void returnsToALeaderThatWasDownAfterOneDetour(String leader) {
    CompletableFuture<Outcome<String>> outcome =
        builder().addresses(List.of("removed", "n1", "n2")).open().query("x");
    ScriptedConnection connection;
    do {
      connection = nodes.last();
      if (List.of("removed", "n1").contains(connection.address)) {
        refuseAsFollower(connection, null);
      } else {
        connection.disconnect("connection refused");
      }
      awaitDialAfter(connection);
    } while (!connection.address.equals("n4"));

    List<String> dialled = new ArrayList<>();
    while (!nodes.last().address.equals(leader)) {
      connection = nodes.last();
      dialled.add(connection.address);
      refuseAsFollower(connection, leader);
      awaitDialAfter(connection);
    }
    connection = nodes.last().open();
    connection.done(connection.lastRequest(), 9, "");
    time.settle();

    assertThat(dialled).containsOnly("removed").hasSize(3 * MEMBERS.size());
    assertThat(outcome).isCompletedWithValueMatching(Outcome::hasReply);
  }

  private void refuseAsFollower(ScriptedConnection connection, String leader) {
    connection.open().reply(new ClientReply.Members(new FoundingId(1, 2), 1, MEMBERS));
    connection.notLeader(connection.lastRequest(), leader);
  }

  private void awaitDialAfter(ScriptedConnection connection) {
    while (nodes.last() == connection) {
      assertThat(time.elapsed()).isLessThan(TIMEOUT);
      time.advance(Duration.ofMillis(5));
    }
  }

  @Test
  void oneHostWithoutTheGroupDoesNotSpeakForAllBehindItsAddress() {
    nodes.bootstrapId = null;
    CompletableFuture<Outcome<String>> outcome =
        builder().addresses(List.of("balancer")).open().query("x");

    while (!outcome.isDone()) {
      ScriptedConnection connection = nodes.last().open();
      connection.refuse(connection.lastRequest(), new Refusal.NotServed("no such group"));
      time.advance(Duration.ofMillis(100));
    }

    assertThat(nodes.connections)
        .filteredOn(connection -> connection.retired)
        .hasSizeGreaterThan(4);
    assertThat(refusal(outcome)).isInstanceOf(Refusal.NotServed.class);
  }
}
