package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that the search passes over failed addresses, and dials them in the background.
class RaftClientRedialTest extends RaftClientTestBase {
  private static final Duration STEP = Duration.ofMillis(5);

  /// Enough for a few backoffs, but not for a dial that times out.
  private static final Duration PROMPTLY = ATTEMPT.dividedBy(2);

  /// The node to which each address leads. Other addresses are silent.
  private final Map<String, String> routes = new HashMap<>(Map.of("a", "a", "b", "b", "c", "c"));

  /// The nodes that refuse connections.
  private final Set<String> stopped = new HashSet<>();

  /// The connection of each query, in order.
  private final List<ScriptedConnection> asked = new ArrayList<>();

  private List<String> members = List.of("a", "b", "c");
  private String leader = "a";

  private void run(Duration span) {
    for (long step = 0; step < span.dividedBy(STEP); step++) {
      nodes.serve(this::onDial, this::onQuery);
      time.advance(STEP);
    }
  }

  private void onDial(ScriptedConnection dial) {
    if (stopped.contains(routes.get(dial.address))) {
      dial.disconnect("connection refused");
    } else if (routes.containsKey(dial.address)) {
      dial.open();
    }
  }

  private void onQuery(ScriptedConnection connection) {
    asked.add(connection);
    connection.reply(new ClientReply.Members(new FoundingId(1, 2), asked.size(), members));
    boolean isForAnyMember =
        connection.lastRequest() instanceof ClientRequest.Query query
            && !query.mode().needsLeader();
    if (isForAnyMember || routes.get(connection.address).equals(leader)) {
      connection.done(connection.lastRequest(), 9, "");
    } else {
      connection.notLeader(connection.lastRequest(), leader);
    }
  }

  private void stopLeader() {
    stopped.add(leader);
    leader = null;
    asked.getLast().disconnect("reset");
  }

  private void assertServedWithin(Duration limit, CompletableFuture<Outcome<String>> call) {
    run(limit);
    assertThat(call).isCompletedWithValueMatching(Outcome::hasReply);
  }

  private int dialsDuring(Duration span) {
    int before = nodes.connections.size();
    run(span);
    return nodes.connections.size() - before;
  }

  /// Starts a call during an election, and lets it find that the former leader "a" is down.
  private CompletableFuture<Outcome<String>> callWithoutLeader(RaftClient<String, String> caller) {
    assertServedWithin(ATTEMPT.multipliedBy(2), caller.query("x"));
    stopLeader();
    CompletableFuture<Outcome<String>> call = caller.query("x");
    run(ATTEMPT);
    return call;
  }

  /// Lets a call search in vain, so that the client finds the stored addresses silent.
  private void searchBehindPublishedPorts() {
    members = List.of("n1", "n2", "n3");
    routes.putAll(Map.of("a", "n1", "b", "n2", "c", "n3"));
    leader = null;
    outcomes.add(client.query("x"));
    run(TIMEOUT);
  }

  @Test
  void returnsToAPublishedPortThatFailedBeforeItEverAnswered() {
    stopped.add("n3");
    searchBehindPublishedPorts();

    stopped.clear();
    leader = "n3";

    assertServedWithin(PROMPTLY, client.query("x"));
  }

  @Test
  void waitsForOnlyOneOfTheSilentMembersThatAreListedBesideABalancer() {
    members = List.of("n1", "n2", "n3", "n4", "n5");
    routes.put("balancer", "n1");
    leader = "n5";
    List<String> listed = List.of("balancer", "n1", "n2", "n3", "n4", "n5");
    var call = builder().addresses(listed).standby(true).open().query("x");
    run(ATTEMPT.multipliedBy(2));

    routes.put("balancer", leader);

    assertServedWithin(PROMPTLY, call);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void failoverDoesNotWaitForASilentListedAddress(int position) {
    List<String> listed = new ArrayList<>(members);
    listed.add(position, "silent");
    RaftClient<String, String> caller = builder().addresses(listed).open();
    assertServedWithin(ATTEMPT.multipliedBy(2), caller.query("x"));
    stopLeader();
    var call = caller.query("x");
    run(Duration.ofMillis(200));

    leader = "b";

    assertServedWithin(PROMPTLY, call);
  }

  @Test
  void failoverDoesNotWaitForRemovedMembers() {
    assertServedWithin(PROMPTLY, client.query("x"));
    members = List.of("d", "e");
    routes.putAll(Map.of("d", "d", "e", "e"));
    leader = "d";
    assertServedWithin(PROMPTLY, client.query("x"));
    routes.keySet().retainAll(members);
    stopLeader();
    var call = client.query("x");
    run(Duration.ofMillis(200));

    leader = "e";

    assertServedWithin(PROMPTLY, call);
  }

  @Test
  void failedAddressIsAskedRegularlyAgainOnceItOpens() {
    outcomes.add(callWithoutLeader(client));
    stopped.clear();
    asked.clear();

    run(ATTEMPT.multipliedBy(3));

    assertThat(asked)
        .filteredOn(one -> one.address.equals("a"))
        .hasSizeGreaterThan(asked.size() / 4);
  }

  @Test
  void longAttemptTimeoutDoesNotDelayTheReturnToALeader() {
    Duration minute = Duration.ofMinutes(1);
    var call = callWithoutLeader(builder().timeout(minute).attemptTimeout(minute).open());

    stopped.clear();
    leader = "a";

    assertServedWithin(PROMPTLY, call);
  }

  @Test
  void dialThatOutlastsItsCallStillOpens() {
    outcomes.add(callWithoutLeader(client));
    routes.remove("a");
    run(TIMEOUT);

    assertThat(nodes.connections.stream().filter(one -> one.address.equals("a")))
        .last()
        .matches(dial -> !dial.closedByClient);
  }

  @Test
  void timeoutNamesTheLeaderThatCannotBeReached() {
    stopped.add(leader);
    var call = client.query("x");

    run(TIMEOUT.plus(STEP));

    assertThat(refusal(call)).asString().contains("no connection to the leader at a has opened");
  }

  @Test
  void dialsAFailedAddressUpToTenTimesPerAttemptTimeoutUntilServed() {
    var call = callWithoutLeader(client);
    nodes.connections.clear();
    run(ATTEMPT);
    assertThat(nodes.connections).filteredOn(one -> one.address.equals("a")).hasSizeBetween(5, 10);

    leader = "b";

    assertServedWithin(ATTEMPT.multipliedBy(2), call);
    assertThat(dialsDuring(TIMEOUT)).isZero();
  }

  @Test
  void longBackoffSlowsTheDialsOfAFailedAddress() {
    Duration backoff = ATTEMPT.multipliedBy(2);
    var patient = builder().timeout(TIMEOUT.multipliedBy(9)).backOff(backoff, backoff).open();
    assertServedWithin(TIMEOUT, patient.query("x"));
    stopLeader();
    outcomes.add(patient.query("x"));
    run(TIMEOUT);
    nodes.connections.clear();

    run(TIMEOUT);

    // One dial accompanies each step of the search, and one each backoff of 1 to 2 s.
    assertThat(nodes.connections).filteredOn(one -> one.address.equals("a")).hasSizeBetween(5, 20);
  }

  @Test
  void replyOfAFollowerDoesNotCancelTheDialOfTheLeader() {
    var caller = builder().timeout(ATTEMPT.dividedBy(4)).open();
    outcomes.add(callWithoutLeader(caller));
    routes.remove("a");
    outcomes.add(caller.query("x"));
    run(PROMPTLY);
    ScriptedConnection dial =
        nodes.connections.stream().filter(one -> one.address.equals("a")).reduce((_, y) -> y).get();

    assertServedWithin(ATTEMPT.dividedBy(4), caller.query("x", ReadMode.anyMember()));

    assertThat(dial.closedByClient).isFalse();
  }

  @Test
  void closeEndsAllDials() {
    outcomes.add(callWithoutLeader(client));
    routes.clear();
    nodes.connections.clear();
    run(ATTEMPT.multipliedBy(3));

    client.close();

    assertThat(dialsDuring(TIMEOUT)).isZero();
    assertThat(nodes.connections).isNotEmpty().allMatch(dial -> dial.closedByClient);
  }

  @Test
  void dialsStopOneTimeoutAfterTheLastCall() {
    var call = callWithoutLeader(client);
    stopped.addAll(members);
    run(TIMEOUT.minus(ATTEMPT).plus(STEP));
    assertThat(call).isDone();

    assertThat(dialsDuring(TIMEOUT)).isPositive();
    assertThat(dialsDuring(TIMEOUT)).isZero();
  }

  @Test
  void lateReplyLeavesAnIdleClientWithAConnectionThatReportsNewMembers() {
    ScriptedConnection slow = connected();
    var call = client.submit("x");
    time.advance(ATTEMPT);
    slow.done(slow.lastRequest(), 9, "");
    assertServedWithin(TIMEOUT.multipliedBy(2), call);

    ScriptedConnection idle = nodes.last();
    assertThat(idle.closedByClient).isFalse();
    members = List.of("d");
    idle.reply(new ClientReply.Members(new FoundingId(1, 2), 9, members));
    idle.disconnect("removed");
    stopped.addAll(routes.values());
    routes.put("d", "d");
    leader = "d";

    assertServedWithin(PROMPTLY, client.query("x"));
  }

  @Test
  void formerMemberStaysForgottenIfItsBackgroundDialOpens() {
    outcomes.add(callWithoutLeader(builder().addresses(List.of("b", "c")).open()));
    routes.remove("a");
    run(PROMPTLY);
    members = List.of("b", "c");
    run(PROMPTLY);
    List<ScriptedConnection> dials =
        nodes.connections.stream().filter(one -> one.address.equals("a")).toList();
    asked.clear();

    stopped.clear();
    routes.put("a", "a");
    dials.getLast().open();
    run(ATTEMPT.multipliedBy(2));

    assertThat(asked).isNotEmpty().noneMatch(one -> one.address.equals("a"));
    assertThat(nodes.connections).filteredOn(one -> one.address.equals("a")).isEqualTo(dials);
  }

  @Test
  void outsideClientDoesNotWaitForTheAddressOfANewMember() {
    searchBehindPublishedPorts();

    members = List.of("n1", "n2", "n4");
    leader = "n4";
    var call = client.query("x");
    run(Duration.ofMillis(300));
    routes.put("c", leader);

    assertServedWithin(Duration.ofMillis(650), call);
  }

  @Test
  void failoverBehindPublishedPortsDoesNotWaitForAPortThatFellSilent() {
    searchBehindPublishedPorts();
    leader = "n1";
    assertServedWithin(ATTEMPT.multipliedBy(2), client.query("x"));
    routes.remove("c");
    stopLeader();
    var call = client.query("x");
    run(Duration.ofMillis(200));

    leader = "n2";

    assertServedWithin(PROMPTLY, call);
  }

  @Test
  void failoverDoesNotWaitForALeaderThatRemovedItself() {
    assertServedWithin(PROMPTLY, client.query("x"));
    members = List.of("b", "c");
    assertServedWithin(PROMPTLY, client.query("x"));
    routes.remove("a");
    stopLeader();
    var call = client.query("x");
    run(Duration.ofMillis(200));

    leader = "b";

    assertServedWithin(PROMPTLY, call);
  }

  @Test
  void dialOfAMemberIsRetiredAsSoonAsItTimesOut() {
    ScriptedConnection first = connected();
    first.reply(new ClientReply.Members(new FoundingId(1, 2), 1, members));
    outcomes.add(client.query("x"));
    first.disconnect("reset");
    time.advance(Duration.ofMillis(10));
    // The background dials, which also retire a dial, now run at other times than its timeout.
    nodes.last().disconnect("connection refused");
    time.advance(Duration.ofMillis(10));
    ScriptedConnection silent = nodes.last();

    time.advance(ATTEMPT.minusMillis(10));
    assertThat(silent.retired).isFalse();
    time.advance(Duration.ofMillis(10));

    assertThat(silent.retired).isTrue();
  }

  @Test
  void backgroundDialThatTimesOutIsRetiredBeforeTheNextOne() {
    outcomes.add(client.query("x"));
    nodes.last().disconnect("connection refused");
    ScriptedConnection background = nodes.last();

    time.advance(ATTEMPT.minus(STEP));
    assertThat(background.retired).isFalse();
    time.advance(STEP);

    assertThat(nodes.last()).isNotSameAs(background);
    assertThat(nodes.last().address).isEqualTo(background.address);
    assertThat(background.retired).isTrue();
  }
}
