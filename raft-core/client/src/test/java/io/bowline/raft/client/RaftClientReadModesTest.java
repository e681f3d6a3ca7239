package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests routing and failover for each read mode.
class RaftClientReadModesTest extends RaftClientTestBase {
  private static final FoundingId BOOTSTRAP_ID = new FoundingId(1, 2);
  private static final FoundingId OTHER_BOOTSTRAP_ID = new FoundingId(3, 4);
  private static final ReadMode ANY = ReadMode.anyMember();
  private static final ReadMode AT_LEAST_20 = new ReadMode.AtLeast(BOOTSTRAP_ID, 20);
  private static final Refusal UNCONFIRMED = new Refusal.Unconfirmed("no leader answers");
  private static final Duration PAUSE = Duration.ofMillis(10);

  private final RaftClient<String, String> near = builder().readFrom("near").open();

  private static void refuse(ScriptedConnection connection, Refusal refusal, String leader) {
    connection.reply(
        new ClientReply.Refused(connection.lastRequest().id(), refusal, NodeId.of(leader), leader));
  }

  private void serve(ScriptedConnection connection) {
    connection.done(connection.lastRequest(), 9, "y");
    time.settle();
  }

  private ScriptedConnection readNear(ReadMode mode) {
    outcomes.add(near.query("x", mode));
    return nodes.last();
  }

  /// Makes reads fail over from the preferred node to the leader, and returns the leader's
  /// connection.
  private ScriptedConnection failOverToLeader() {
    refuse(readNear(ANY).open(), UNCONFIRMED, "b");
    ScriptedConnection leader = nodes.last().open();
    serve(leader);
    return leader;
  }

  @Test
  void queryCarriesItsReadModeAndItsOutcomeIdentifiesTheGroup() {
    ScriptedConnection leader = connected();
    for (ReadMode mode :
        List.of(
            ReadMode.linearizable(),
            ReadMode.lease(),
            ANY,
            AT_LEAST_20,
            ReadMode.atMostOld(ATTEMPT))) {
      CompletableFuture<Outcome<String>> read = client.query("x", mode);

      assertThat(((ClientRequest.Query) leader.lastRequest()).mode()).isEqualTo(mode);
      serve(leader);
      assertThat(read).isCompletedWithValue(new Outcome.Committed<>(BOOTSTRAP_ID, 9, "y"));
    }
  }

  @Test
  void nodeIsNotAssumedToBeLeaderBecauseItServedAFollowerRead() {
    outcomes.add(client.query("x", ANY));
    outcomes.add(client.query("x", ANY));
    ScriptedConnection guessed = nodes.last().open();
    assertThat(guessed.received()).hasSize(2);
    serve(guessed);

    outcomes.add(client.submit("x"));
    outcomes.add(client.query("x"));

    assertThat(guessed.received())
        .as("one leader-only request is sent although another read is pending")
        .hasSize(3);
    assertThat(client.stats().leader()).isNull();
  }

  @Test
  void onlyReadsThatNeedNoLeaderGoToTheNearestNode() {
    ScriptedConnection preferred = readNear(ANY).open();
    ScriptedConnection other = readNear(ReadMode.lease()).open();
    outcomes.add(near.query("x", AT_LEAST_20));

    assertThat(preferred.address).isEqualTo("near");
    assertThat(preferred.received()).hasSize(2);
    assertThat(other.address).isIn("a", "b", "c");
    assertThat(other.received()).hasSize(1);
  }

  @Test
  void leaderAndReadConnectionsShareGroupIdentityAndInFlightLimit() {
    ScriptedConnection nearest = readNear(ANY).open();
    nearest.done(nearest.lastRequest(), 9, "");
    readNear(ANY);
    nodes.bootstrapId = OTHER_BOOTSTRAP_ID;

    ScriptedConnection wrongGroup = readNear(ReadMode.linearizable()).open();
    for (int i = 0; i < 6; i++) {
      readNear(ANY);
    }

    assertThat(wrongGroup.handshakes.getFirst().pinned()).isEqualTo(BOOTSTRAP_ID);
    assertThat(wrongGroup.received()).isEmpty();
    assertThat(refusal(near.query("x", ANY))).isInstanceOf(Refusal.Overloaded.class);
  }

  @Test
  void readFailsOverToLeaderWhenNodeIsPartitionedOrLagging() {
    for (Refusal refusal : List.of(UNCONFIRMED, new Refusal.NotYet(20, 5))) {
      CompletableFuture<Outcome<String>> read =
          builder().readFrom("near").open().query("x", AT_LEAST_20);

      refuse(nodes.last().open(), refusal, "d");
      serve(nodes.last().open());

      assertThat(nodes.last().address).isEqualTo("d");
      assertThat(read).isCompletedWithValue(new Outcome.Committed<>(BOOTSTRAP_ID, 9, "y"));
    }
  }

  @Test
  void refusalThatArrivesAfterTheTimeoutMovesLaterReadsToTheLeader() {
    for (Refusal refusal : List.of(UNCONFIRMED, new Refusal.NotYet(20, 5))) {
      Duration timeout = ATTEMPT.dividedBy(2);
      RaftClient<String, String> hasty = builder().readFrom("near").timeout(timeout).open();
      CompletableFuture<Outcome<String>> first = hasty.query("x", ANY);
      ScriptedConnection lagging = nodes.last().open();
      time.advance(timeout);
      assertThat(refusal(first)).isInstanceOf(Refusal.TimedOut.class);

      long expired = lagging.lastRequest().id();
      outcomes.add(hasty.query("x", ANY));
      lagging.reply(new ClientReply.Refused(expired, refusal, NodeId.of("d"), "d"));

      assertThat(nodes.last().address).isEqualTo("d");
    }
  }

  @Test
  void readFailsOverWhenPreferredNodeIsDownOrUnresponsive() {
    readNear(ANY).disconnect("refused");
    time.advance(PAUSE);
    assertThat(nodes.last().address).isEqualTo("a");

    outcomes.add(builder().readFrom("b").open().query("x", ANY));
    serve(nodes.connections.get(1).open());
    assertThat(nodes.last().open().address).isEqualTo("b");
    time.advance(ATTEMPT.plus(PAUSE));
    assertThat(nodes.last().open().received()).hasSize(1);
    assertThat(nodes.last().address).isEqualTo("a");
  }

  @Test
  void readsReturnToPreferredNodeAfterHandshake() {
    ScriptedConnection leader = failOverToLeader();
    time.advance(ATTEMPT);
    assertThat(readNear(ANY)).isSameAs(leader);
    serve(leader);
    time.advance(ATTEMPT);

    ScriptedConnection probe = readNear(ANY);
    assertThat(probe.address).isEqualTo("near");
    assertThat(leader.received()).as("reads do not wait for the probe connection").hasSize(3);
    assertThat(probe.open().received()).as("a pending read stays where it is").isEmpty();
    serve(leader);
    readNear(ANY);
    time.advance(ATTEMPT.dividedBy(2));
    serve(probe);
    time.advance(ATTEMPT);

    assertThat(probe.received()).hasSize(1);
    assertThat(outcomes).allMatch(read -> read.getNow(null) instanceof Outcome.Committed);
    assertThat(leader.closedByClient).isTrue();
  }

  @Test
  void probesPreferredNodeWithBackoffWithoutDelayingReads() {
    ScriptedConnection leader = failOverToLeader();
    List<Integer> triedAt = new ArrayList<>();

    for (int second = 1; second <= 120; second++) {
      time.advance(ATTEMPT);
      int connectionCount = nodes.connections.size();
      CompletableFuture<Outcome<String>> read = near.query("x", ANY);
      serve(leader);
      assertThat(read).isDone();
      if (nodes.connections.size() > connectionCount) {
        triedAt.add(second);
      }
    }

    assertThat(triedAt).containsExactly(2, 7, 16, 33, 66, 99);
    assertThat(nodes.connections)
        .filteredOn(connection -> !connection.closedByClient)
        .containsExactly(leader);
  }

  @Test
  void servedReadResetsTheDelayBeforeTheNextTrialOfThePreferredNode() {
    failOverToLeader();
    for (int outage = 0; outage < 3; outage++) {
      ScriptedConnection leader = nodes.last();
      time.advance(ATTEMPT.multipliedBy(2));
      ScriptedConnection trial = readNear(ANY);
      assertThat(trial.address).isEqualTo("near");
      trial.open();
      serve(leader);
      serve(readNear(ANY));

      refuse(readNear(ANY), UNCONFIRMED, "b");
      serve(nodes.last().open());
    }
  }

  @Test
  void queryThatTheLeaderCannotConfirmBecomesAReadFromAnyMember() {
    ScriptedConnection leader = connected();
    outcomes.add(client.query("x"));

    leader.refuse(leader.lastRequest(), UNCONFIRMED);
    time.advance(PAUSE);
    ScriptedConnection follower = nodes.last().open();

    assertThat(follower.address).isNotEqualTo(leader.address);
    assertThat(((ClientRequest.Query) follower.lastRequest()).mode()).isEqualTo(ANY);
  }

  @Test
  void readLeavesPreferredNodeOnceTheClientHasPinnedAnotherGroup() {
    nodes.bootstrapId = OTHER_BOOTSTRAP_ID;
    CompletableFuture<Outcome<String>> read = near.query("x", ANY);
    ScriptedConnection wrongGroup = nodes.last().open();
    nodes.bootstrapId = BOOTSTRAP_ID;
    ScriptedConnection leader = readNear(ReadMode.linearizable()).open();
    nodes.bootstrapId = OTHER_BOOTSTRAP_ID;
    wrongGroup.answersProbes = true;

    serve(leader);
    serve(wrongGroup);
    assertThat(wrongGroup.received()).hasSize(1);
    nodes.bootstrapId = BOOTSTRAP_ID;
    time.advance(PAUSE);
    serve(nodes.last().open());

    assertThat(read).isCompletedWithValue(new Outcome.Committed<>(BOOTSTRAP_ID, 9, "y"));
  }

  @Test
  void closeEndsCallsAndConnectionsToBothLeaderAndReadNode() {
    failOverToLeader();
    time.advance(ATTEMPT.multipliedBy(2));
    CompletableFuture<Outcome<String>> read = near.query("x", ANY);
    CompletableFuture<Outcome<String>> write = near.submit("x");

    near.close();
    time.settle();

    assertThat(List.of(refusal(read), refusal(write))).allMatch(Refusal.Closed.class::isInstance);
    assertThat(nodes.connections).hasSize(4).allMatch(connection -> connection.closedByClient);
    assertThat(time.pendingTaskCount()).isZero();
  }

  @Test
  void minimumIndexReadRetriesWithoutBackoffAndReportsLastAppliedIndex() {
    ScriptedConnection leader = connected();
    CompletableFuture<Outcome<String>> read = client.query("x", AT_LEAST_20);
    assertThat(leader.lastRequest().timeoutNanos()).isEqualTo(ATTEMPT.toNanos() / 2);
    long applied = 0;

    while (true) {
      ClientRequest asked = leader.lastRequest();
      time.advance(Duration.ofNanos(asked.timeoutNanos()));
      if (read.isDone()) {
        break;
      }
      refuse(leader, new Refusal.NotYet(20, ++applied % 20), leader.address);
      assertThat(leader.lastRequest().id()).isGreaterThan(asked.id());
    }

    assertThat(refusal(read)).isEqualTo(new Refusal.NotYet(20, applied % 20));
    assertThat(time.elapsed()).isBetween(TIMEOUT, TIMEOUT.plusMillis(1));
    assertThat(applied).isLessThan(30);
    assertThat(nodes.connections).containsExactly(leader);
  }

  @Test
  void minimumIndexReadFailsImmediatelyIfTheIndexIsFromAnotherGroup() {
    ReadMode foreign = new ReadMode.AtLeast(OTHER_BOOTSTRAP_ID, 20);
    Refusal other = new Refusal.OtherFounding(OTHER_BOOTSTRAP_ID, BOOTSTRAP_ID);

    CompletableFuture<Outcome<String>> beforeThePin = client.query("x", foreign);
    ScriptedConnection connection = nodes.last().open();
    connection.refuse(connection.lastRequest(), other);
    outcomes.add(client.query("pins the group"));
    connection.done(connection.lastRequest(), 9, "");
    CompletableFuture<Outcome<String>> afterThePin = client.query("x", foreign);
    time.settle();

    assertThat(List.of(refusal(beforeThePin), refusal(afterThePin))).containsOnly(other);
    assertThat(connection.received()).hasSize(2);
    assertThat(connection.closedByClient).isFalse();
  }

  @Test
  void leaseReadFailsImmediatelyWhenLeasesAreDisabled() {
    ScriptedConnection leader = connected();
    CompletableFuture<Outcome<String>> read = client.query("x", ReadMode.lease());

    leader.refuse(leader.lastRequest(), new Refusal.Invalid("leaseBound is 0"));
    time.settle();

    assertThat(refusal(read)).isEqualTo(new Refusal.Invalid("leaseBound is 0"));
  }

  @Test
  void rejectsBlankReadFromAddress() {
    assertThatThrownBy(() -> builder().readFrom(" ").open())
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("readFrom");
  }
}
