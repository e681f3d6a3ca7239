package io.bowline.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.Greetings;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Clients hear of committed memberships only, once, and while they are connected. */
class ClientNewsTest {
  private static final GroupId GROUP = GroupId.of("g");
  private static final FoundingId FOUNDING = new FoundingId(1, 2);

  private final ClientNews news =
      new ClientNews(
          GROUP,
          new Foreign(
              NodeEnvironment.real("test", Runnable::run, new CrashDisk()), GROUP, NodeId.of("a")));

  private void inForce(long index, String... ids) {
    Stream<Member> members = Stream.of(ids).map(id -> Member.voter(NodeId.of(id), id));
    news.inForce(FOUNDING, index, Membership.of(members.toArray(Member[]::new)));
  }

  private static ClientReply told(long index, String... addresses) {
    return new ClientReply.Members(FOUNDING, index, List.of(addresses));
  }

  @Test
  void whoGreetsHearsTheNewestCommittedListAndLaterEachOtherOne() {
    inForce(0, "a");
    inForce(5, "a", "b");
    inForce(9, "b");
    news.committed(8);
    Connection client = new Connection().greet();
    assertThat(client.heard).containsExactly(told(5, "a", "b"));

    news.committed(9);
    inForce(12, "b");
    news.committed(12);

    assertThat(client.heard).containsExactly(told(5, "a", "b"), told(9, "b"));
  }

  @Test
  void aMembershipThatWasOverwrittenIsNeverTold() {
    Connection client = new Connection().greet();
    inForce(0, "a");
    news.committed(4);
    inForce(5, "a", "b");
    news.committed(4);

    inForce(0, "a");
    news.committed(7);

    assertThat(client.heard).containsExactly(told(0, "a"));
  }

  @Test
  void aConnectionThatHasEndedIsForgottenAlsoIfItEndedFirst() {
    Connection late = new Connection().greet();
    late.greetings.end();
    Connection early = new Connection();
    early.greetings.end();
    early.greet();

    inForce(0, "a");
    news.committed(0);

    assertThat(late.heard).isEmpty();
    assertThat(early.heard).isEmpty();
  }

  private final class Connection implements ReplySink {
    final Greetings greetings = new Greetings();
    final List<ClientReply> heard = new ArrayList<>();

    Connection greet() {
      ReplyBuffer buffer = new ReplyBuffer(this);
      news.follow(greetings, buffer);
      buffer.flush();
      return this;
    }

    @Override
    public void reply(List<ClientReply> replies) {
      heard.addAll(replies);
    }

    @Override
    public Greetings greetings() {
      return greetings;
    }
  }
}
