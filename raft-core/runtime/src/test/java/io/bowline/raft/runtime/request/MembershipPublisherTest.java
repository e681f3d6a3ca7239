package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests that connected clients receive each change of the committed member addresses once.
class MembershipPublisherTest {
  private static final GroupId GROUP = GroupId.of("g");
  private static final FoundingId BOOTSTRAP_ID = new FoundingId(1, 2);

  private final MembershipPublisher publisher =
      new MembershipPublisher(
          GROUP,
          new UserCodeGuard(
              NodeEnvironment.real("test", Runnable::run, new CrashDisk()), GROUP, NodeId.of("a")));

  private void committed(long index, String... ids) {
    Stream<Member> members = Stream.of(ids).map(id -> Member.voter(NodeId.of(id), id));
    publisher.publish(BOOTSTRAP_ID, index, Membership.of(members.toArray(Member[]::new)));
  }

  private static ClientReply membersReply(long index, String... addresses) {
    return new ClientReply.Members(BOOTSTRAP_ID, index, List.of(addresses));
  }

  @Test
  void subscriberReceivesLatestAddressesAndLaterChanges() {
    committed(0, "a");
    committed(5, "a", "b");
    Connection client = new Connection().subscribe();
    assertThat(client.received).containsExactly(membersReply(5, "a", "b"));

    committed(9, "b");
    committed(12, "b");

    assertThat(client.received).containsExactly(membersReply(5, "a", "b"), membersReply(9, "b"));
  }

  @Test
  void connectionClosedBeforeOrAfterSubscribingReceivesNothing() {
    Connection late = new Connection().subscribe();
    assertThat(publisher.hasSubscribers()).isTrue();
    late.handshakes.end();
    assertThat(publisher.hasSubscribers()).isFalse();
    Connection early = new Connection();
    early.handshakes.end();
    early.subscribe();

    committed(0, "a");

    assertThat(late.received).isEmpty();
    assertThat(early.received).isEmpty();
  }

  private final class Connection implements ReplySink {
    final ClientHandshakes handshakes = new ClientHandshakes();
    final List<ClientReply> received = new ArrayList<>();

    Connection subscribe() {
      ReplyBuffer buffer = new ReplyBuffer(this);
      publisher.subscribe(handshakes, buffer);
      buffer.flush();
      return this;
    }

    @Override
    public void reply(List<ClientReply> replies) {
      received.addAll(replies);
    }

    @Override
    public Refusal checkCapacity() {
      return null;
    }

    @Override
    public ClientHandshakes handshakes() {
      return handshakes;
    }
  }
}
