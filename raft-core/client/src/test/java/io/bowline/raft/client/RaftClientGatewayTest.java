package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests clients that are configured with an address that is no member's. Most are outside the
/// members' network, which drops their packets without an error.
class RaftClientGatewayTest extends RaftClientTestBase {
  private static final List<String> MEMBERS = List.of("n1", "n2", "n3", "n4", "n5");
  private static final String LEADER = "n5";

  /// The number of network connections that the load balancer has seen, minus one.
  private int redials;

  /// A round-robin load balancer, reached over a connection that other clients keep open.
  private String balance(String address) {
    return MEMBERS.get(redials % MEMBERS.size());
  }

  /// Runs one query. `route` maps an address other than a member's to a node.
  private Outcome<String> query(
      RaftClientBuilder<String, String> builder, UnaryOperator<String> route) {
    RaftClient<String, String> outside = builder.standby(true).open();
    CompletableFuture<Outcome<String>> outcome = outside.query("x");
    for (; !outcome.isDone(); time.advance(Duration.ofMillis(5))) {
      nodes.serve(
          dial -> {
            if (!MEMBERS.contains(dial.address)) {
              dial.open();
            }
          },
          asked -> {
            answer(asked, route.apply(asked.address));
            redials += asked.retired ? 1 : 0;
          });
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

  /// A balancer that picks members at random can offer many followers before the leader.
  @Test
  void listingAMemberDoesNotShortenTheSearchThroughALoadBalancer() {
    RaftClientBuilder<String, String> builder = builder().addresses(List.of("balancer", "n1"));

    assertThat(query(builder, _ -> redials < 12 ? "n2" : LEADER).hasReply()).isTrue();
    assertThat(time.elapsed()).isLessThan(ATTEMPT.multipliedBy(2));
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

  /// The leader is at a configured address, or at one that the client has only learned.
  @ParameterizedTest
  @ValueSource(strings = {"n2", "n4"})
  void soonReturnsToALeaderThatWasDown(String leader) {
    CompletableFuture<Outcome<String>> outcome =
        builder().addresses(List.of("removed", "n1", "n2")).open().query("x");
    Duration outage = ATTEMPT.multipliedBy(2);

    for (; !outcome.isDone(); time.advance(Duration.ofMillis(5))) {
      boolean isBack = time.elapsed().compareTo(outage) > 0;
      nodes.serve(
          dial -> {
            if (isBack || List.of("removed", "n1").contains(dial.address)) {
              dial.open();
            } else {
              dial.disconnect("connection refused");
            }
          },
          asked -> {
            if (asked.address.equals(leader)) {
              asked.done(asked.lastRequest(), 9, "");
            } else {
              refuseAsFollower(asked, isBack ? leader : null);
            }
          });
    }

    assertThat(outcome).isCompletedWithValueMatching(Outcome::hasReply);
    assertThat(time.elapsed()).isLessThan(outage.plusMillis(400));
  }

  private void refuseAsFollower(ScriptedConnection connection, String leader) {
    connection.reply(new ClientReply.Members(new FoundingId(1, 2), 1, MEMBERS));
    connection.notLeader(connection.lastRequest(), leader);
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

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void silentConnectionIsRetiredOnlyIfItMayLeadThroughAGateway(boolean isGateway) {
    ScriptedConnection silent = connected();
    List<String> members = isGateway ? MEMBERS : List.of("a", "b", "c");
    silent.reply(new ClientReply.Members(new FoundingId(1, 2), 1, members));

    outcomes.add(client.submit("x"));
    time.advance(ATTEMPT);

    assertThat(silent.retired).isEqualTo(isGateway);
  }
}
