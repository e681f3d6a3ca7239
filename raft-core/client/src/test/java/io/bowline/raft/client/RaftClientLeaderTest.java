package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests how a client finds the leader: it follows redirects, tries each address in turn, and
/// avoids nodes that are unresponsive, are closed, or belong to a different group with the same
/// name.
class RaftClientLeaderTest extends RaftClientTestBase {
  private static final FoundingId BOOTSTRAP_ID = new FoundingId(1, 2);
  private static final FoundingId OTHER_BOOTSTRAP_ID = new FoundingId(3, 4);
  private static final Refusal OTHER = new Refusal.OtherFounding(BOOTSTRAP_ID, OTHER_BOOTSTRAP_ID);

  /// Makes each of the three nodes refuse the client.
  private void refuseOnAllNodes(Refusal refusal) {
    for (int i = 0; i < 3; i++) {
      time.advance(Duration.ofMillis(400));
      ScriptedConnection next = nodes.last().open();
      next.received().forEach(request -> next.refuse(request, refusal));
    }
    time.settle();
  }

  @Test
  void followsLeaderHintWithoutBackoff() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("x"));
    ClientRequest.Command before = connection.lastCommand();

    connection.notLeader(before, "d");
    assertThat(nodes.last().address).isEqualTo("d");
    ScriptedConnection leader = nodes.last().open();

    assertThat(leader.lastCommand().session()).isEqualTo(before.session());
    assertThat(time.elapsed()).isZero();
    assertThat(connection.closedByClient).isTrue();
    assertThat(client.stats().redirects()).isEqualTo(1);
  }

  @Test
  void triesNextAddressAfterBackoffWhenThereIsNoHint() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("x"));

    connection.notLeader(connection.lastRequest(), null);
    assertThat(nodes.last()).isSameAs(connection);
    time.advance(Duration.ofMillis(10));

    assertThat(nodes.last().address).isNotEqualTo(connection.address);
    nodes.last().open();
    assertThat(nodes.last().lastCommand().session().sequence()).isEqualTo(2);
  }

  @Test
  void backoffResetsAfterIdlePeriod() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> inTrouble = client.query("x");
    while (!inTrouble.isDone()) {
      connection.notLeader(connection.lastRequest(), connection.address);
      time.advance(Duration.ofMillis(200));
    }
    connection.notLeader(connection.lastRequest(), connection.address);
    time.advance(Duration.ofSeconds(1));
    outcomes.add(client.query("y"));
    ClientRequest asked = connection.lastRequest();

    connection.notLeader(asked, connection.address);
    time.advance(Duration.ofMillis(10));

    assertThat(connection.lastRequest().id()).isGreaterThan(asked.id());
  }

  @Test
  void retriesUnreadyLeaderAfterBackoff() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("x"));
    ClientRequest.Command asked = connection.lastCommand();

    connection.notLeader(asked, connection.address);
    assertThat(connection.lastCommand()).isEqualTo(asked);
    time.advance(Duration.ofMillis(10));

    assertThat(connection.lastCommand().session()).isEqualTo(asked.session());
    assertThat(connection.lastCommand().id()).isNotEqualTo(asked.id());
    assertThat(nodes.last()).isSameAs(connection);
  }

  /// Only the connection breaks, and the leader stays healthy. When the next node redirects the
  /// client back to that leader, the client must follow immediately.
  @Test
  void returnsToLeaderAfterOneBackoffWhenConnectionBreaks() {
    ScriptedConnection leader = connected();
    outcomes.add(client.submit("x"));

    leader.disconnect("reset");
    time.advance(Duration.ofMillis(10));
    ScriptedConnection other = nodes.last().open();
    assertThat(other.address).isNotEqualTo(leader.address);
    other.notLeader(other.lastRequest(), leader.address);

    assertThat(nodes.last().address).isEqualTo(leader.address);
  }

  /// After two lost connections in a row the leader is probably down. The client must ignore
  /// redirects to it from nodes that have not noticed the failure yet.
  @Test
  void ignoresRedirectToNodeThatDisconnectedTwice() {
    ScriptedConnection leader = connected();
    outcomes.add(client.submit("x"));
    leader.disconnect("reset");
    time.advance(Duration.ofMillis(10));
    ScriptedConnection other = nodes.last().open();
    other.notLeader(other.lastRequest(), leader.address);

    // The connection opens first, because a failed dial alone would exclude the address.
    nodes.last().open().disconnect("reset");
    time.advance(Duration.ofMillis(20));
    ScriptedConnection third = nodes.last().open();
    third.notLeader(third.lastRequest(), leader.address);
    time.advance(Duration.ofMillis(40));

    assertThat(nodes.last().address).isNotIn(leader.address, third.address);
  }

  @Test
  void returnsToTimedOutLeaderAfterLateReply() {
    ScriptedConnection leader = connected();
    outcomes.add(client.submit("x"));
    ClientRequest late = leader.lastRequest();
    time.advance(ATTEMPT.plusMillis(10));
    ScriptedConnection other = nodes.last();
    assertThat(other.address).isNotEqualTo(leader.address);

    leader.done(late, 7, "x");
    outcomes.add(client.submit("y"));

    assertThat(leader.lastCommand().command()).isEqualTo(ScriptedNodes.payload("y"));
    assertThat(other.closedByClient).isTrue();
  }

  @Test
  void doesNotReturnToSlowLeaderAfterAnotherNodeHasServedAsLeader() {
    ScriptedConnection slow = connected();
    outcomes.add(client.submit("x"));
    time.advance(ATTEMPT.plusMillis(10));
    ScriptedConnection next = nodes.last().open();
    outcomes.add(client.submit("y"));
    next.done(next.lastRequest(), 9, "");

    slow.done(slow.lastRequest(), 9, "");
    outcomes.add(client.submit("z"));

    assertThat(next.lastCommand().command()).isEqualTo(ScriptedNodes.payload("z"));
  }

  @Test
  void lateSuccessDuringTheBackoffLeadsBackToThatNode() {
    ScriptedConnection leader = refuseOneCommandAndServeAnother(new Refusal.NotLeader());

    assertThat(nodes.last().address).isEqualTo(leader.address);
  }

  @Test
  void lateSuccessDoesNotLeadBackToANodeThatHasStoppedServing() {
    ScriptedConnection leader = refuseOneCommandAndServeAnother(new Refusal.NotServed("stopped"));

    assertThat(nodes.last().address).isNotEqualTo(leader.address);
  }

  /// Returns the leader's former connection, after the client has dialled again.
  private ScriptedConnection refuseOneCommandAndServeAnother(Refusal refusal) {
    ScriptedConnection leader = connected();
    outcomes.add(client.submit("served"));
    ClientRequest served = leader.lastRequest();
    outcomes.add(client.submit("refused"));
    leader.refuse(leader.lastRequest(), refusal);
    leader.done(served, 9, "");
    time.advance(Duration.ofMillis(10));
    assertThat(nodes.connections).hasSize(2);
    return leader;
  }

  @Test
  void followsRedirectToFormerlySilentNodeOnceItHasServedACall() {
    ScriptedConnection slow = connected();
    outcomes.add(client.submit("x"));
    time.advance(ATTEMPT.plusMillis(10));
    slow.done(slow.lastRequest(), 9, "");

    outcomes.add(client.submit("y"));
    slow.notLeader(slow.lastRequest(), "d");
    ScriptedConnection hinted = nodes.last().open();
    hinted.notLeader(hinted.lastRequest(), slow.address);

    assertThat(nodes.last().address).isEqualTo(slow.address);
  }

  @Test
  void followsRedirectToLeaderThatWasLeftOnlyForASlowQuery() {
    ScriptedConnection leader = connected();
    leader.answersProbes = true;
    outcomes.add(client.query("slow"));
    time.advance(ATTEMPT.plusMillis(10));

    outcomes.add(client.submit("x"));
    ScriptedConnection follower = nodes.last().open();
    follower.notLeader(follower.lastRequest(), leader.address);

    assertThat(follower.address).isNotEqualTo(leader.address);
    assertThat(nodes.last().address).isEqualTo(leader.address);
  }

  @Test
  void progressOfATransferPostponesFailoverAndResends() {
    ScriptedConnection leader = connected();
    outcomes.add(client.submit("x"));
    ClientRequest first = leader.lastRequest();

    for (int i = 0; i < 8; i++) {
      time.advance(ATTEMPT.dividedBy(2));
      leader.reportProgress();
    }

    assertThat(nodes.connections).containsExactly(leader);
    assertThat(leader.lastRequest()).isSameAs(first);
  }

  @Test
  void repeatsRefusedHandshakeOnlyAfterABackoff() {
    nodes.bootstrapId = null;
    outcomes.add(client.query("x"));
    ScriptedConnection busy = nodes.last().open();

    busy.refuse(busy.lastRequest(), new Refusal.Overloaded("maxPendingReads", 1, 1));
    assertThat(busy.received()).hasSize(1);
    time.advance(Duration.ofMillis(10));

    assertThat(busy.received()).hasSize(2).allMatch(ClientRequest.Greet.class::isInstance);
  }

  @Test
  void newClientFailsAtOnceWhenEveryNodeRejectsItsCredentials() {
    CompletableFuture<Outcome<String>> outcome = client.submit("x");

    rejectCredentialsFor(Duration.ofMillis(100));

    assertThat(refusal(outcome)).isEqualTo(new Refusal.NotServed("unknown token"));
  }

  @Test
  void clientThatHasReachedItsGroupKeepsRetryingRejectedCredentials() {
    ScriptedConnection leader = connected();
    CompletableFuture<Outcome<String>> outcome = client.query("x");
    leader.disconnect("reset");

    rejectCredentialsFor(ATTEMPT);

    assertThat(outcome).isNotDone();
  }

  private void rejectCredentialsFor(Duration span) {
    for (long millis = 0; millis < span.toMillis(); millis++) {
      nodes.serve(dial -> dial.rejectCredentials("unknown token"), _ -> {});
      time.advance(Duration.ofMillis(1));
    }
  }

  @Test
  void triesNextAddressWhenNodeIsClosed() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("x"));

    connection.refuse(connection.lastRequest(), new Refusal.Closed("halted"));
    time.advance(Duration.ofMillis(10));

    assertThat(nodes.last().address).isNotEqualTo(connection.address);
  }

  @Test
  void followsRedirectFromClosedNodeOnlyIfThatNodeWasLeader() {
    ScriptedConnection leader = connected();
    outcomes.add(client.submit("x"));
    Refusal closed = new Refusal.Closed("closing");

    leader.reply(new ClientReply.Refused(leader.lastRequest().id(), closed, NodeId.of("d"), "d"));
    ScriptedConnection next = nodes.last().open();
    next.reply(new ClientReply.Refused(next.lastRequest().id(), closed, NodeId.of("e"), "e"));
    time.advance(Duration.ofMillis(10));

    assertThat(next.address).isEqualTo("d");
    assertThat(nodes.last().address)
        .as("the hint of a closed non-leader is ignored")
        .isIn("a", "b", "c");
  }

  /// Until the election ends, the other nodes redirect the client to the dead leader. These failed
  /// attempts must not increase the backoff so much that the client is slow to find the new leader.
  @Test
  void findsNewLeaderSoonAfterShortElection() {
    for (int electedAt = 20; electedAt <= 100; electedAt += 5) {
      Duration lost = time.elapsed();
      RaftClient<String, String> asker = builder().open();
      outcomes.add(asker.query("x"));
      ScriptedConnection dead = nodes.last().open();
      dead.done(dead.lastRequest(), 8, "");
      CompletableFuture<Outcome<String>> outcome = asker.query("x");
      dead.disconnect("reset");

      for (; !outcome.isDone(); time.advance(Duration.ofMillis(1))) {
        boolean isElected = time.elapsed().minus(lost).toMillis() >= electedAt;
        nodes.serve(
            dial -> {
              if (dial.address.equals(dead.address)) {
                dial.disconnect("refused");
              } else {
                dial.open();
              }
            },
            asked -> {
              if (isElected) {
                asked.done(asked.lastRequest(), 9, "");
              } else {
                asked.notLeader(asked.lastRequest(), dead.address);
              }
            });
      }

      assertThat(time.elapsed().minus(lost).toMillis()).isLessThan(electedAt + 45);
    }
  }

  @Test
  void sendsOneRequestAtATimeUntilTheNodeProvesToBeLeader() {
    ScriptedConnection connection = connected();
    for (int i = 0; i < 5; i++) {
      outcomes.add(client.submit("x"));
    }

    connection.disconnect("reset");
    time.advance(Duration.ofMillis(10));
    ScriptedConnection guessed = nodes.last().open();
    assertThat(guessed.received()).hasSize(1);
    guessed.notLeader(guessed.lastRequest(), "d");
    ScriptedConnection hinted = nodes.last().open();

    assertThat(hinted.received()).hasSize(1);
    hinted.done(hinted.lastRequest(), 9, "");

    assertThat(hinted.lastBatch()).hasSize(4);
  }

  /// The timeout of each call is shorter than the time after which the client gives up on a silent
  /// node. The client must therefore add up the node's silence across calls, or it would never try
  /// another node.
  @Test
  void abandonsUnresponsiveNodeEvenIfCallsTimeOutFirst() {
    Duration timeout = ATTEMPT.multipliedBy(3).dividedBy(4);
    RaftClient<String, String> hasty = builder().timeout(timeout).open();
    outcomes.add(hasty.query("x"));
    ScriptedConnection silent = nodes.last().open();
    silent.done(silent.lastRequest(), 8, "");

    for (int call = 0; call < 3; call++) {
      outcomes.add(hasty.query("x"));
      time.advance(timeout);
    }

    assertThat(nodes.connections).anyMatch(dial -> !dial.address.equals(silent.address));
  }

  @Test
  void waitsForALargeCommandInProportionToItsSize() {
    RaftClient<String, String> bulk = builder().maxCommandBytes(1 << 20).open();
    outcomes.add(bulk.submit("x".repeat(512 << 10)));
    ScriptedConnection connection = nodes.last().open();
    connection.openSession(7);
    ClientRequest first = connection.lastRequest();

    time.advance(ATTEMPT.multipliedBy(3).minusMillis(10));
    assertThat(nodes.last()).isSameAs(connection);
    assertThat(connection.lastRequest()).isSameAs(first);

    time.advance(Duration.ofMillis(50));
    assertThat(nodes.last()).isNotSameAs(connection);
  }

  @Test
  void abandonsUnresponsiveNodeAndIgnoresHintsToIt() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("x"));
    SessionHeader header = connection.lastCommand().session();

    time.advance(ATTEMPT.plusMillis(10));
    ScriptedConnection other = nodes.last().open();
    assertThat(other.lastCommand().session()).isEqualTo(header);
    other.notLeader(other.lastCommand(), connection.address);
    time.advance(Duration.ofMillis(30));

    ScriptedConnection third = nodes.last();
    assertThat(third.address).isNotIn(connection.address, other.address);
  }

  @Test
  void treatsInvalidHintAddressAsLostConnection() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("x"));

    connection.notLeader(connection.lastRequest(), "bad");
    time.advance(Duration.ofMillis(10));

    assertThat(nodes.last()).isNotSameAs(connection);
    assertThat(nodes.last().address).isIn("a", "b", "c");
  }

  @Test
  void backsOffInRedirectLoop() {
    outcomes.add(client.query("x"));
    int connectionCount = 0;
    for (int i = 0; i < 1_000; i++) {
      if (nodes.connections.size() > connectionCount) {
        connectionCount = nodes.connections.size();
        ScriptedConnection connection = nodes.last().open();
        connection.notLeader(connection.lastRequest(), connection.address.equals("a") ? "b" : "a");
      } else {
        time.advance(Duration.ofMillis(1));
      }
    }

    assertThat(connectionCount).isLessThan(30);
  }

  @Test
  void sendsNoRequestBeforeHandshakeCompletes() {
    nodes.bootstrapId = null;
    outcomes.add(client.query("x"));
    ScriptedConnection connection = nodes.last().open();

    ClientRequest.Greet greet = (ClientRequest.Greet) connection.lastRequest();
    assertThat(connection.received()).hasSize(1);
    assertThat(greet.pinned()).isNull();
    connection.reply(new ClientReply.Founded(greet.id(), BOOTSTRAP_ID));

    assertThat(connection.lastRequest()).isInstanceOf(ClientRequest.Query.class);
    connection.done(connection.lastRequest(), 9, "");
    outcomes.add(client.query("y"));
    connection.disconnect("reset");
    time.advance(Duration.ofMillis(10));
    ScriptedConnection next = nodes.last().open();
    assertThat(((ClientRequest.Greet) next.lastRequest()).pinned()).isEqualTo(BOOTSTRAP_ID);
    assertThat(next.received()).hasSize(1);
  }

  @Test
  void skipsNodeOfADifferentGroupWithTheSameName() {
    ScriptedConnection connection = connected();
    nodes.bootstrapId = null;
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    connection.disconnect("reset");
    time.advance(Duration.ofMillis(100));
    ScriptedConnection wrongGroup = nodes.last().open();
    wrongGroup.refuse(wrongGroup.lastRequest(), OTHER);
    time.advance(Duration.ofMillis(300));
    ScriptedConnection good = nodes.last().open();
    good.reply(new ClientReply.Founded(good.lastRequest().id(), BOOTSTRAP_ID));

    good.done(good.lastRequest(), 9, "y");
    time.settle();

    assertThat(wrongGroup.received()).hasSize(1);
    assertThat(wrongGroup.closedByClient).isTrue();
    assertThat(outcome).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "y"));
  }

  @Test
  void failsCallsWhenAllNodesBelongToADifferentGroupWithTheSameName() {
    ScriptedConnection connection = connected();
    nodes.bootstrapId = null;
    CompletableFuture<Outcome<String>> sent = client.submit("sent");
    connection.full = true;
    CompletableFuture<Outcome<String>> kept = client.submit("kept");
    connection.disconnect("reset");

    refuseOnAllNodes(OTHER);

    assertThat(sent.join()).isInstanceOf(Outcome.Unknown.class);
    assertThat(sent.join().toString())
        .contains(BOOTSTRAP_ID.toString(), OTHER_BOOTSTRAP_ID.toString());
    assertThat(refusal(kept)).isEqualTo(OTHER);
    CompletableFuture<Outcome<String>> later = client.submit("later");
    refuseOnAllNodes(OTHER);
    assertThat(refusal(later)).isEqualTo(OTHER);
  }

  @Test
  void reportsGroupAsReplacedAfterMostNodesRefuseUntilACallSucceeds() {
    ScriptedConnection connection = connected();
    nodes.bootstrapId = null;
    outcomes.add(client.submit("x"));
    connection.disconnect("reset");
    for (int i = 0; i < 2; i++) {
      assertThat(client.isGroupReplaced()).isFalse();
      time.advance(Duration.ofMillis(400));
      ScriptedConnection wrongGroup = nodes.last().open();
      wrongGroup.refuse(wrongGroup.lastRequest(), OTHER);
    }
    assertThat(client.isGroupReplaced()).isTrue();

    time.advance(Duration.ofMillis(400));
    ScriptedConnection good = nodes.last().open();
    good.reply(new ClientReply.Founded(good.lastRequest().id(), BOOTSTRAP_ID));
    good.done(good.lastRequest(), 9, "y");

    assertThat(client.isGroupReplaced()).isFalse();
  }

  @Test
  void failsFastWhenNoNodeServesTheGroup() {
    nodes.bootstrapId = null;
    CompletableFuture<Outcome<String>> outcome = client.submit("x");

    refuseOnAllNodes(new Refusal.NotServed("no such group"));

    assertThat(refusal(outcome)).isEqualTo(new Refusal.NotServed("no such group"));
  }

  @Test
  void keepsRetryingWhenKnownGroupIsTemporarilyNotServed() {
    ScriptedConnection connection = connected();
    nodes.bootstrapId = null;
    CompletableFuture<Outcome<String>> outcome = client.query("x");
    connection.disconnect("reset");

    refuseOnAllNodes(new Refusal.NotServed("restarting"));

    assertThat(outcome).isNotDone();
    nodes.bootstrapId = BOOTSTRAP_ID;
    time.advance(Duration.ofMillis(400));
    ScriptedConnection back = nodes.last().open();
    back.done(back.lastRequest(), 9, "y");
    time.settle();
    assertThat(outcome).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "y"));
  }

  @Test
  void doesNotPinAGroupThatOnlyAnswersTheHandshake() {
    nodes.bootstrapId = OTHER_BOOTSTRAP_ID;
    CompletableFuture<Outcome<String>> outcome = client.query("x");
    ScriptedConnection leftover = nodes.last().open();
    leftover.notLeader(leftover.lastRequest(), null);
    nodes.bootstrapId = BOOTSTRAP_ID;
    time.advance(Duration.ofMillis(10));

    ScriptedConnection leader = nodes.last().open();
    assertThat(leader.received()).hasSize(1);
    leader.done(leader.lastRequest(), 9, "y");
    time.settle();

    assertThat(outcome).isCompletedWithValue(new Outcome.Committed<>(BOOTSTRAP_ID, 9, "y"));
  }

  @Test
  void usesOnlyTheFirstOfTwoGroupsThatAnswerItsFirstCalls() {
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    ScriptedConnection slow = nodes.last().open();
    nodes.bootstrapId = OTHER_BOOTSTRAP_ID;
    time.advance(ATTEMPT.plusMillis(10));
    ScriptedConnection other = nodes.last().open();

    slow.openSession(7);
    other.openSession(7);
    time.advance(Duration.ofMillis(100));

    assertThat(other.received()).noneMatch(ClientRequest.Command.class::isInstance);
    assertThat(other.closedByClient).isTrue();
    assertThat(outcome).isNotDone();
  }

  @Test
  void leavesFrozenLeaderAlthoughOnlyExpiredCallsFillItsSendBuffer() {
    Duration timeout = ATTEMPT.dividedBy(4);
    RaftClient<String, String> hasty = builder().timeout(timeout).open();
    outcomes.add(hasty.submit("x"));
    ScriptedConnection frozen = nodes.last().open();
    frozen.openSession(7);
    frozen.done(frozen.lastRequest(), 8, "");
    outcomes.add(hasty.submit("fills the buffer"));
    frozen.full = true;

    for (int call = 0; call < 4; call++) {
      outcomes.add(hasty.submit("x"));
      time.advance(timeout);
    }
    CompletableFuture<Outcome<String>> outcome = hasty.submit("y");
    time.advance(Duration.ofMillis(10));

    assertThat(nodes.last().address).isNotEqualTo(frozen.address);
    ScriptedConnection next = nodes.last().open();
    next.done(next.lastRequest(), 9, "");
    time.settle();
    assertThat(outcome).isCompletedWithValueMatching(Outcome::hasReply);
  }

  @Test
  void leavesFullLeaderThatAnswersOnlyTheOlderOfTwoExpiredCalls() {
    ScriptedConnection frozen = fullLeaderAfterLateReplies(1);

    assertThat(nodes.last().address).isNotEqualTo(frozen.address);
  }

  @Test
  void staysWithFullLeaderThatHasAnsweredEveryExpiredCall() {
    ScriptedConnection leader = fullLeaderAfterLateReplies(2);

    assertThat(nodes.connections).containsExactly(leader);
  }

  /// Lets two calls expire, answers the first `replies` of them, and keeps calling.
  private ScriptedConnection fullLeaderAfterLateReplies(int replies) {
    Duration timeout = ATTEMPT.dividedBy(4);
    RaftClient<String, String> hasty = builder().timeout(timeout).open();
    outcomes.add(hasty.submit("x"));
    ScriptedConnection leader = nodes.last().open();
    leader.openSession(7);
    leader.done(leader.lastRequest(), 8, "");
    outcomes.add(hasty.submit("older"));
    ClientRequest older = leader.lastRequest();
    outcomes.add(hasty.submit("newer"));
    List<ClientRequest> expired = List.of(older, leader.lastRequest());
    leader.full = true;
    for (int call = 0; call < 8; call++) {
      outcomes.add(hasty.submit("x"));
      time.advance(timeout);
      if (call == 1) {
        expired.subList(0, replies).forEach(request -> leader.done(request, 9, ""));
      }
    }
    return leader;
  }

  @Test
  void staysWithLeaderWhoseSendBufferIsFullWithoutAnOverdueReply() {
    ScriptedConnection leader = connected();
    leader.full = true;

    outcomes.add(client.submit("x"));
    time.advance(ATTEMPT.multipliedBy(2));
    outcomes.add(client.submit("y"));
    time.advance(ATTEMPT.dividedBy(4));
    leader.becomeWritable();

    assertThat(nodes.connections).containsExactly(leader);
    assertThat(leader.lastBatch()).hasSize(2);
  }
}
