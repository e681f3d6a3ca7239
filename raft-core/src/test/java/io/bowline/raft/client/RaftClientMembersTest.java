package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.Talk;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.FoundingId;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests that a client tracks membership changes and keeps its configured addresses as a last
 * resort.
 */
class RaftClientMembersTest extends ClientUnderTest {
  private static final FoundingId HERE = new FoundingId(1, 2);
  private static final Duration AN_ELECTION = Duration.ofSeconds(2);
  private static final Duration STEP = Duration.ofMillis(5);

  private static ClientReply members(long index, String... addresses) {
    return new ClientReply.Members(HERE, index, List.of(addresses));
  }

  /**
   * Disconnects the leader and returns the addresses that the client tries during {@code span}.
   * Live nodes reply without a leader hint.
   */
  private Set<String> askedAfter(Talk leader, Duration span, String... living) {
    outcomes.add(client.submit("x"));
    leader.lose("gone");
    Set<String> asked = new LinkedHashSet<>();
    Talk seen = leader;
    for (long step = 0; step < span.dividedBy(STEP); step++) {
      time.advance(STEP);
      Talk next = nodes.last();
      if (!next.equals(seen)) {
        seen = next;
        asked.add(next.address);
        if (List.of(living).contains(next.address)) {
          next.open().notLeader(next.lastRequest(), null);
        } else {
          next.lose("refused");
        }
      }
    }
    return asked;
  }

  @Test
  void afterAllWereReplacedUnderOneConnectionOnlyTheNewOnesAreAsked() {
    Talk leader = connected();
    leader.reply(members(0, "a", "b", "c"), members(10, "b", "c", "d"));
    leader.reply(members(20, "c", "d", "e"), members(30, "d", "e", "f"));

    assertThat(askedAfter(leader, AN_ELECTION, "d", "e", "f"))
        .containsExactlyInAnyOrder("d", "e", "f");
  }

  @Test
  void aRemovedMemberThatWasNotGivenIsForgotten() {
    Talk leader = connected();
    leader.reply(members(10, "d", "e"), members(20, "e", "f"));

    assertThat(askedAfter(leader, TIMEOUT.dividedBy(2)))
        .containsExactlyInAnyOrder("a", "b", "c", "e", "f");
  }

  @Test
  void anOlderListTeachesNothing() {
    Talk leader = connected();
    leader.reply(members(20, "e"), members(10, "d"));

    assertThat(askedAfter(leader, AN_ELECTION)).contains("e").doesNotContain("d");
  }

  @Test
  void aListOfAnotherFoundingTeachesNothing() {
    Talk leader = connected();
    leader.reply(new ClientReply.Members(new FoundingId(3, 4), 10, List.of("d")));

    assertThat(askedAfter(leader, AN_ELECTION)).containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  void theGivenAddressesAreAskedAsSoonAsNoMemberAnswers() {
    Talk leader = connected();
    leader.reply(members(0, "a", "b", "c"), members(30, "d", "e"));

    assertThat(askedAfter(leader, Duration.ofSeconds(1)))
        .containsExactlyInAnyOrder("a", "b", "c", "d", "e")
        .startsWith("d", "e");
  }

  /** The member may belong to an old membership and be partitioned from its replacements. */
  @Test
  void aMemberThatNeverKnowsALeaderDoesNotHideTheGivenAddresses() {
    Talk leader = connected();
    leader.reply(members(0, "a", "b", "c"), members(30, "d"));

    assertThat(askedAfter(leader, ATTEMPT.multipliedBy(4), "d")).contains("a", "b", "c");
  }

  /** Clients may reach a member at a different address than the other members do. */
  @Test
  void aGivenAddressThatIsNoMembersIsAskedAsLongAsItAnswers() {
    Talk leader = connected();
    leader.reply(members(0, "d"));

    assertThat(askedAfter(leader, AN_ELECTION, "a", "b", "c", "d"))
        .hasSize(3)
        .doesNotContain(leader.address);
  }

  @Test
  void aGivenAddressThatAnswersAgainIsNoLastResortAnyMore() {
    Talk first = connected();
    first.reply(members(0, "d"));
    askedAfter(first, ATTEMPT.multipliedBy(5), "a", "b", "c", "d");
    time.advance(Duration.ofMillis(200));
    if (nodes.last().address.equals(first.address)) {
      nodes.last().open().notLeader(nodes.last().lastRequest(), null);
      time.advance(Duration.ofMillis(200));
    }
    Talk leader = nodes.last().open();
    leader.done(leader.lastRequest(), 9, "");

    Set<String> asked = askedAfter(leader, AN_ELECTION, "a", "b", "c", "d");

    assertThat(leader.address).isNotEqualTo(first.address);
    assertThat(asked).contains(first.address);
  }
}
