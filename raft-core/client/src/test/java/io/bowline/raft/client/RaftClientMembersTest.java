package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.protocol.ClientReply;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Tests that a client tracks membership changes and keeps its configured addresses as a fallback.
class RaftClientMembersTest extends RaftClientTestBase {
  private static final FoundingId BOOTSTRAP_ID = new FoundingId(1, 2);
  private static final Duration ELECTION_TIME = Duration.ofSeconds(2);
  private static final Duration STEP = Duration.ofMillis(5);

  private static ClientReply members(long index, String... addresses) {
    return new ClientReply.Members(BOOTSTRAP_ID, index, List.of(addresses));
  }

  /// Disconnects the leader and returns the addresses that the client tries during `span`. Live
  /// nodes reply without a leader hint.
  private Set<String> addressesTriedAfterLosing(
      ScriptedConnection leader, Duration span, String... living) {
    outcomes.add(client.submit("x"));
    leader.disconnect("gone");
    Set<String> asked = new LinkedHashSet<>();
    for (long step = 0; step < span.dividedBy(STEP); step++) {
      time.advance(STEP);
      nodes.serve(
          dial -> {
            if (List.of(living).contains(dial.address)) {
              dial.open();
            } else {
              asked.add(dial.address);
              dial.disconnect("refused");
            }
          },
          node -> {
            asked.add(node.address); // A background dial alone does not try a live node.
            node.notLeader(node.lastRequest(), null);
          });
    }
    return asked;
  }

  @Test
  void triesNewMembersAndConfiguredAddressesAfterAllWereReplaced() {
    ScriptedConnection leader = connected();
    leader.reply(members(0, "a", "b", "c"), members(10, "b", "c", "d"));
    leader.reply(members(20, "c", "d", "e"), members(30, "d", "e", "f"));

    assertThat(addressesTriedAfterLosing(leader, ELECTION_TIME, "d", "e", "f"))
        .containsExactlyInAnyOrder("a", "b", "c", "d", "e", "f");
  }

  @Test
  void forgetsAddressOfRemovedMemberUnlessTheUserConfiguredIt() {
    ScriptedConnection leader = connected();
    leader.reply(members(10, "d", "e"), members(20, "e", "f"));

    assertThat(addressesTriedAfterLosing(leader, TIMEOUT.dividedBy(2)))
        .containsExactlyInAnyOrder("a", "b", "c", "e", "f");
  }

  @Test
  void ignoresOlderMemberList() {
    ScriptedConnection leader = connected();
    leader.reply(members(20, "e"), members(10, "d"));

    assertThat(addressesTriedAfterLosing(leader, ELECTION_TIME)).contains("e").doesNotContain("d");
  }

  @Test
  void ignoresMemberListFromADifferentGroupWithTheSameName() {
    ScriptedConnection leader = connected();
    leader.reply(new ClientReply.Members(new FoundingId(3, 4), 10, List.of("d")));

    assertThat(addressesTriedAfterLosing(leader, ELECTION_TIME))
        .containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  void fallsBackToConfiguredAddressesWhenNoMemberResponds() {
    ScriptedConnection leader = connected();
    leader.reply(members(0, "a", "b", "c"), members(30, "d", "e"));

    assertThat(addressesTriedAfterLosing(leader, Duration.ofSeconds(1)))
        .containsExactlyInAnyOrder("a", "b", "c", "d", "e");
  }

  /// The client's member list may be outdated: a listed node that responds but knows no leader may
  /// have been removed from the group without learning of it. The client must therefore try its
  /// configured addresses too.
  @Test
  void fallsBackToConfiguredAddressesWhenNoMemberKnowsALeader() {
    ScriptedConnection leader = connected();
    leader.reply(members(0, "a", "b", "c"), members(30, "d"));

    assertThat(addressesTriedAfterLosing(leader, ATTEMPT.multipliedBy(4), "a", "b", "c", "d"))
        .contains("a", "b", "c");
  }

  /// An address that is not in the membership may still lead to a member, because clients may reach
  /// it at a different address than its peers do.
  @Test
  void keepsTryingConfiguredNonMemberWhileItResponds() {
    ScriptedConnection leader = connected();
    leader.reply(members(0, "d"));

    assertThat(addressesTriedAfterLosing(leader, ELECTION_TIME, "a", "b", "c", "d"))
        .containsExactlyInAnyOrder("a", "b", "c", "d");
  }
}
