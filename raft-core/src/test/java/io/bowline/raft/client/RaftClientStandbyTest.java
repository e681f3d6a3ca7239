package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.Talk;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A client that stays connected to all members finds a new leader without connecting. */
class RaftClientStandbyTest extends ClientUnderTest {
  private static final FoundingId HERE = new FoundingId(1, 2);

  private final RaftClient<String, String> ready =
      builder().addresses(List.of("a")).standby(true).open();
  private Talk leader;

  @BeforeEach
  void findTheLeader() {
    outcomes.add(ready.query("x"));
    leader = nodes.last().open();
    leader.reply(new ClientReply.Members(HERE, 1, List.of("a", "b", "c")));
    leader.done(leader.lastRequest(), 9, "");
    useItLater();
  }

  private void useItLater() {
    time.advance(ATTEMPT.multipliedBy(2));
    outcomes.add(ready.query("x"));
    leader.done(leader.lastRequest(), 9, "");
    time.settle();
  }

  private Talk to(String address) {
    return nodes.talks.stream()
        .filter(talk -> talk.address.equals(address))
        .reduce((older, newer) -> newer)
        .orElseThrow();
  }

  private List<String> dialled() {
    return nodes.talks.stream().map(talk -> talk.address).toList();
  }

  @Test
  void aHintIsFollowedOverTheIdleLinkAndTheOldOneIsKeptForTheWayBack() {
    Talk next = to("b").open();
    assertThat(next.greetings).hasSize(1);
    assertThat(next.received()).isEmpty();

    CompletableFuture<Outcome<String>> read = ready.query("x");
    leader.notLeader(leader.lastRequest(), "b");
    next.notLeader(next.lastRequest(), "a");
    leader.done(leader.lastRequest(), 10, "y");
    time.settle();

    assertThat(read).isCompletedWithValue(new Outcome.Committed<>(HERE, 10, "y"));
    assertThat(dialled()).containsExactly("a", "b", "c");
  }

  @Test
  void aNodeThatDoesNotServeTheGroupIsNotKept() {
    outcomes.add(ready.query("x"));
    leader.refuse(leader.lastRequest(), new Refusal.Closed("stopping"));

    assertThat(leader.closedByClient).isTrue();
  }

  @Test
  void aLinkThatIsLostOrNeverOpensIsMadeAnewLaterAndOnlyInUse() {
    to("b").open().lose("reset");
    Talk silent = to("c");
    outcomes.add(ready.query("x"));
    leader.done(leader.lastRequest(), 9, "");
    time.advance(TIMEOUT);
    assertThat(dialled()).containsExactly("a", "b", "c");

    useItLater();

    assertThat(silent.closedByClient).isTrue();
    assertThat(dialled()).containsExactly("a", "b", "c", "b", "c");
  }

  @Test
  void theLinkToARemovedMemberIsClosedAndAllAreWithTheClient() {
    to("b").open();
    to("c").open();
    leader.reply(new ClientReply.Members(HERE, 2, List.of("a", "b")));
    useItLater();
    assertThat(nodes.talks).filteredOn(talk -> talk.closedByClient).containsExactly(to("c"));

    ready.close();

    assertThat(nodes.talks).hasSize(3).allMatch(talk -> talk.closedByClient);
  }
}
