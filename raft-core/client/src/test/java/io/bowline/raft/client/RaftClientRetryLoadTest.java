package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests that a client does not repeat work that is merely slow, or that would fail again.
class RaftClientRetryLoadTest extends RaftClientTestBase {
  private static final Duration STEP = Duration.ofMillis(50);

  /// Advances the time, and opens every connection that the client dials.
  private void advanceAndAccept(Duration span) {
    for (long step = 0; step < span.dividedBy(STEP); step++) {
      ScriptedConnection before = nodes.last();
      time.advance(STEP);
      if (!nodes.last().equals(before)) {
        nodes.last().open();
      }
    }
  }

  private long queriesSent() {
    return nodes.connections.stream()
        .flatMap(connection -> connection.received().stream())
        .filter(ClientRequest.Query.class::isInstance)
        .count();
  }

  @Test
  void slowQueryIsSentOnceWhileABlockedCommandMovesOn() {
    ScriptedConnection leader = connected();
    leader.answersProbes = true;
    CompletableFuture<Outcome<String>> scan = client.query("scan");
    ClientRequest asked = leader.lastRequest();
    outcomes.add(client.submit("x"));

    advanceAndAccept(ATTEMPT.plus(STEP));
    assertThat(nodes.last()).isNotSameAs(leader);
    assertThat(nodes.last().lastRequest()).isInstanceOf(ClientRequest.Command.class);
    advanceAndAccept(ATTEMPT.multipliedBy(7));
    leader.done(asked, 9, "");
    time.settle();

    assertThat(queriesSent()).isEqualTo(1);
    assertThat(scan).isCompletedWithValueMatching(Outcome::hasReply);
  }

  @Test
  void slowFirstQueryOfAConnectionDelaysNoOtherCall() {
    outcomes.add(client.query("scan"));
    ScriptedConnection leader = nodes.last().open();

    outcomes.add(client.query("get"));
    time.settle();
    CompletableFuture<Outcome<String>> write = client.submit("x");
    leader.openSession(7);
    leader.done(leader.lastCommand(), 8, "");
    time.settle();

    assertThat(queriesSent()).isEqualTo(2);
    assertThat(write).isCompletedWithValueMatching(Outcome::hasReply);
  }

  @Test
  void nodeThatHasNotAnsweredAsLeaderReceivesOnlyAFewQueries() {
    RaftClient<String, String> busy = builder().maxInFlight(50).open();
    for (int i = 0; i < 50; i++) {
      outcomes.add(busy.query("q"));
    }
    nodes.last().open();

    assertThat(queriesSent()).isEqualTo(9);
  }

  @Test
  void slowQueryIsNotResentWhileItsOverloadedNodeRefusesProbes() {
    ScriptedConnection leader = connected();
    outcomes.add(client.query("scan"));

    for (int i = 0; i < 6; i++) {
      advanceAndAccept(ATTEMPT.dividedBy(2));
      ClientRequest probe = leader.handshakes.getLast();
      leader.refuse(probe, new Refusal.Overloaded("waiting bytes of all clients", 1, 2));
    }

    assertThat(queriesSent()).isEqualTo(1);
  }

  @Test
  void slowQueryIsNotResentWhileItsNodeServesOtherCalls() {
    ScriptedConnection leader = connected();
    outcomes.add(client.query("scan"));

    for (int i = 0; i < 30; i++) {
      time.advance(Duration.ofMillis(250));
      outcomes.add(client.submit("x"));
      leader.done(leader.lastCommand(), 9, "");
    }

    assertThat(queriesSent()).isEqualTo(1);
  }

  @Test
  void queryMovesOneAttemptTimeoutAfterTheLastSignOfLife() {
    for (int liveSeconds : new int[] {0, 3}) {
      outcomes.add(builder().open().query("scan"));
      ScriptedConnection node = nodes.last().open();
      long sent = queriesSent();
      node.answersProbes = true;
      advanceAndAccept(Duration.ofSeconds(liveSeconds));
      node.answersProbes = false;

      advanceAndAccept(ATTEMPT.minus(STEP));
      assertThat(queriesSent()).isEqualTo(sent);
      advanceAndAccept(STEP.multipliedBy(2));
      assertThat(queriesSent()).isEqualTo(sent + 1);
      time.advance(TIMEOUT);
    }
  }

  @Test
  void slowQueryMovesWhenItsAbandonedConnectionCloses() {
    ScriptedConnection leader = connected();
    leader.answersProbes = true;
    outcomes.add(client.query("scan"));
    advanceAndAccept(ATTEMPT.multipliedBy(2));

    leader.disconnect("reset");

    assertThat(nodes.last().lastRequest()).isInstanceOf(ClientRequest.Query.class);
  }

  @Test
  void backlogOfCommandsIsNotResentAsAWhole() {
    ScriptedConnection leader = connected();
    for (int i = 0; i < 6; i++) {
      outcomes.add(client.submit("x"));
    }

    for (int i = 0; i < 10; i++) {
      outcomes.add(client.query("other"));
      leader.done(leader.lastRequest(), 9, "");
      time.advance(Duration.ofMillis(250));
    }

    assertThat(client.stats().retries()).isEqualTo(1);
  }

  @Test
  void lostReplyEndsACommandWhateverItsReasonSays() {
    ScriptedConnection leader = connected();

    CompletableFuture<Outcome<String>> command = client.submit("x");
    leader.reply(new ClientReply.Unknown(leader.lastRequest().id(), "too large", true));
    time.settle();

    assertThat(command).isCompletedWithValue(new Outcome.Unknown<>("too large"));
  }

  @Test
  void undeliverableReplyEndsAQueryAsRefusedAndACommandAsUnknown() {
    ScriptedConnection leader = connected();
    String tooLarge = "the reply is too large: raise maxReplyBytes";
    String unencodable = "the codec failed";

    CompletableFuture<Outcome<String>> query = client.query("x");
    leader.reply(new ClientReply.Unknown(leader.lastRequest().id(), tooLarge, true));
    CompletableFuture<Outcome<String>> command = client.submit("x");
    leader.reply(new ClientReply.Unknown(leader.lastRequest().id(), unencodable, true));
    time.settle();

    assertThat(refusal(query)).isEqualTo(new Refusal.Invalid(tooLarge));
    assertThat(command).isCompletedWithValue(new Outcome.Unknown<>(unencodable));
  }

  @Test
  void slowQueryKeepsItsConnectionAfterARedirectOfOtherCalls() {
    ScriptedConnection former = connected();
    former.answersProbes = true;
    CompletableFuture<Outcome<String>> slow = client.query("slow");
    ClientRequest query = former.lastRequest();
    outcomes.add(client.submit("x"));
    former.notLeader(former.lastRequest(), "d");
    ScriptedConnection leader = nodes.last().open();
    leader.done(leader.lastRequest(), 9, "");

    time.advance(ATTEMPT.multipliedBy(3));
    assertThat(former.closedByClient).isFalse();
    former.done(query, 8, "");
    time.settle();

    assertThat(slow).isCompletedWithValueMatching(Outcome::hasReply);
    assertThat(leader.received()).noneMatch(ClientRequest.Query.class::isInstance);
  }
}
