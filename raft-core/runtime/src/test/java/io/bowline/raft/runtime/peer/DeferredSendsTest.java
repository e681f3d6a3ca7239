package io.bowline.raft.runtime.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.Effect;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeferredSendsTest {
  private static final NodeId SELF = NodeId.of("n1");
  private static final Peer LEADER = new Peer(NodeId.of("n2"), new Incarnation(0, 2));

  private final List<Effect.Send> out = new ArrayList<>();
  private final DeferredSends deferred = new DeferredSends(out::add);

  private static Effect.Send reply(long term, long match, long afterWrite) {
    return new Effect.Send(
        LEADER, new Message.AppendReply(SELF, term, 1, true, match, match, List.of()), afterWrite);
  }

  @Test
  void holdsReplyUntilWriteIsDurable() {
    Effect.Send acknowledgement = reply(2, 5, 3);
    deferred.send(acknowledgement);
    deferred.onDurable(2);
    assertThat(out).isEmpty();

    deferred.onDurable(3);

    assertThat(out).containsExactly(acknowledgement);
  }

  @Test
  void dropsReplyFromEarlierTerm() {
    deferred.send(reply(2, 5, 3));
    deferred.setTerm(3);

    deferred.onDurable(3);

    assertThat(out).isEmpty();
  }

  @Test
  void sendsOnlyLastAppendReplyReleasedByOneFsync() {
    Effect.Send last = reply(2, 7, 5);
    deferred.send(reply(2, 5, 3));
    deferred.send(reply(2, 6, 4));
    deferred.send(last);

    deferred.onDurable(5);

    assertThat(out).containsExactly(last);
  }

  @Test
  void heldVoteIsStillSentWhenAnAppendReplyFollowsIt() {
    Effect.Send vote = new Effect.Send(LEADER, new Message.VoteReply(SELF, 2, true), 3);
    deferred.send(vote);
    deferred.send(reply(2, 5, 3));

    deferred.onDurable(3);

    assertThat(out).hasSize(2).contains(vote);
  }

  @Test
  void heldReplyIsDroppedOnlyForALaterSuccessWithSamePeerTermAndStream() {
    Effect.Send match = reply(2, 5, 1);
    Effect.Send refusal =
        new Effect.Send(LEADER, new Message.AppendReply(SELF, 2, 1, false, 5, 5, List.of()), 1);
    Effect.Send otherReplication =
        new Effect.Send(LEADER, new Message.AppendReply(SELF, 2, 2, true, 5, 5, List.of()), 1);
    Effect.Send otherPeer =
        new Effect.Send(new Peer(LEADER.id(), new Incarnation(0, 3)), match.message(), 1);

    for (Effect.Send later :
        List.of(refusal, otherReplication, otherPeer, reply(3, 5, 1), reply(2, 4, 1))) {
      assertThat(releaseTogether(match, later)).containsExactly(match, later);
    }
    assertThat(releaseTogether(refusal, match)).containsExactly(refusal, match);
    assertThat(releaseTogether(match, match)).containsExactly(match);
  }

  private static List<Effect.Send> releaseTogether(Effect.Send first, Effect.Send second) {
    List<Effect.Send> sent = new ArrayList<>();
    DeferredSends both = new DeferredSends(sent::add);
    both.send(first);
    both.send(second);
    both.onDurable(1);
    return sent;
  }

  @Test
  void holdsOnlyTheNewestRepliesWhileAWriteHangs() {
    Effect.Send vote = new Effect.Send(LEADER, new Message.VoteReply(SELF, 2, true), 3);
    deferred.send(vote);
    List<Effect.Send> replies = new ArrayList<>();
    for (int round = 0; round < 1_000; round++) {
      replies.add(
          new Effect.Send(
              LEADER, new Message.HeartbeatReply(SELF, 2, 1, round, 0, false, 0, false), 3));
    }
    replies.forEach(deferred::send);
    deferred.onDurable(3);

    assertThat(out.size()).isEqualTo(1 + DeferredSends.MAX_SIMILAR_MESSAGES);
    assertThat(out).startsWith(vote).endsWith(replies.get(999));
  }
}
