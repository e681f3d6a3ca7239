package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests that a client keeps idle (standby) connections to all members, so that it can switch to a
/// new leader without opening a connection first.
class RaftClientStandbyTest extends RaftClientTestBase {
  private static final FoundingId BOOTSTRAP_ID = new FoundingId(1, 2);

  private final RaftClient<String, String> ready =
      builder().addresses(List.of("a")).standby(true).open();
  private ScriptedConnection leader;

  @BeforeEach
  void findTheLeader() {
    outcomes.add(ready.query("x"));
    leader = nodes.last().open();
    leader.reply(new ClientReply.Members(BOOTSTRAP_ID, 1, List.of("a", "b", "c")));
    leader.done(leader.lastRequest(), 9, "");
    queryAfterRefreshInterval();
  }

  private void queryAfterRefreshInterval() {
    time.advance(ATTEMPT.multipliedBy(2));
    outcomes.add(ready.query("x"));
    leader.done(leader.lastRequest(), 9, "");
    time.settle();
  }

  private ScriptedConnection connectionTo(String address) {
    return nodes.connections.stream()
        .filter(connection -> connection.address.equals(address))
        .reduce((_, newer) -> newer)
        .orElseThrow();
  }

  private List<String> dialled() {
    return nodes.connections.stream().map(connection -> connection.address).toList();
  }

  @Test
  void redirectReusesIdleConnectionAndKeepsThePreviousOneOpen() {
    ScriptedConnection next = connectionTo("b").open();
    assertThat(next.handshakes).hasSize(1);
    assertThat(next.received()).isEmpty();

    CompletableFuture<Outcome<String>> read = ready.query("x");
    leader.notLeader(leader.lastRequest(), "b");
    next.notLeader(next.lastRequest(), "a");
    leader.done(leader.lastRequest(), 10, "y");
    time.settle();

    assertThat(read).isCompletedWithValue(new Outcome.Committed<>(BOOTSTRAP_ID, 10, "y"));
    assertThat(dialled()).containsExactly("a", "b", "c");
  }

  @Test
  void connectionToClosedNodeIsNotKeptAsStandby() {
    outcomes.add(ready.query("x"));
    leader.refuse(leader.lastRequest(), new Refusal.Closed("stopping"));

    assertThat(leader.closedByClient).isTrue();
  }

  @Test
  void failedStandbyConnectionIsReopenedOnlyWhileClientIsInUse() {
    connectionTo("b").open().disconnect("reset");
    ScriptedConnection silent = connectionTo("c");
    outcomes.add(ready.query("x"));
    leader.done(leader.lastRequest(), 9, "");
    time.advance(TIMEOUT);
    assertThat(dialled()).containsExactly("a", "b", "c");

    queryAfterRefreshInterval();

    assertThat(silent.closedByClient).isTrue();
    assertThat(dialled()).containsExactly("a", "b", "c", "b", "c");
  }

  @Test
  void standbyConnectionClosesWhenMemberIsRemovedOrClientCloses() {
    connectionTo("b").open();
    connectionTo("c").open();
    leader.reply(new ClientReply.Members(BOOTSTRAP_ID, 2, List.of("a", "b")));
    queryAfterRefreshInterval();
    assertThat(nodes.connections)
        .filteredOn(connection -> connection.closedByClient)
        .containsExactly(connectionTo("c"));

    ready.close();

    assertThat(nodes.connections).hasSize(3).allMatch(connection -> connection.closedByClient);
  }

  @Test
  void changeOfLeaderPostponesNewStandbyConnections() {
    ScriptedConnection next = connectionTo("b").open();
    connectionTo("c").open();
    time.advance(ATTEMPT.multipliedBy(2));

    leader.disconnect("reset");
    time.advance(ATTEMPT.dividedBy(10));
    leader = next;
    for (int i = 0; i < 2; i++) {
      outcomes.add(ready.query("x"));
      leader.done(leader.lastRequest(), 9, "");
    }
    assertThat(dialled()).containsExactly("a", "b", "c");

    queryAfterRefreshInterval();
    assertThat(dialled()).containsExactly("a", "b", "c", "a");
  }

  @Test
  void formerLeaderReceivesOneCommandAtATimeWhenItsConnectionIsReused() {
    ScriptedConnection next = connectionTo("b").open();
    outcomes.add(ready.submit("x"));
    leader.openSession(7);
    leader.notLeader(leader.lastRequest(), "b");
    outcomes.add(ready.submit("y"));
    outcomes.add(ready.submit("z"));
    int before = leader.received().size();

    next.notLeader(next.lastRequest(), "a");

    assertThat(leader.received()).hasSize(before + 1);
  }
}
