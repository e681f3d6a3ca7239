package io.bowline.raft.runtime.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.ProspectiveMember;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests which peer addresses the transport is given.
class PeerAddressesTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N4 = NodeId.of("n4");

  private final List<String> transportCalls = new ArrayList<>();
  private final Transport transport =
      (Transport)
          Proxy.newProxyInstance(
              Transport.class.getClassLoader(),
              new Class<?>[] {Transport.class},
              (_, method, arguments) -> {
                transportCalls.add(method.getName() + " " + arguments[1]);
                return null;
              });

  private static final Member OLD =
      Member.voter(N4, "old:1").withIncarnation(new Incarnation(0, 9));

  private final GroupId group = GroupId.of("g");
  private final Membership alone = Membership.of(Member.voter(N1, "a:1"));
  private final PeerAddresses peers =
      new PeerAddresses(
          group,
          N1,
          transport,
          new UserCodeGuard(
              NodeEnvironment.real("test", Runnable::run, new CrashDisk()), group, N1),
          alone,
          null);

  @Test
  void connectsToANodeBeingAddedUntilTheRequestIsWithdrawn() {
    peers.setProspectiveMembers(List.of(new ProspectiveMember(N4, "d:1")));
    peers.setProspectiveMembers(List.of());

    assertThat(transportCalls).containsExactly("peers {n4=[d:1]}", "peers {}");
  }

  @Test
  void triesTheNewReplicasAddressFirstWhileAMemberIsBeingReplaced() {
    Member replacement =
        Member.voter(N4, "new:1").withIncarnation(new Incarnation(0, 10)).as(Member.Role.LEARNER);

    peers.setMembership(Membership.of(OLD));
    peers.setProspectiveMembers(List.of(new ProspectiveMember(N4, "new:1")));
    peers.setMembership(Membership.of(OLD, replacement));
    peers.setProspectiveMembers(List.of());

    assertThat(transportCalls.subList(1, 4)).containsOnly("peers {n4=[new:1, old:1]}");
  }

  @Test
  void removedNodeStaysDisconnectedAfterMembershipChange() {
    peers.disconnectAll();
    peers.setMembership(Membership.of(OLD));

    assertThat(transportCalls).containsOnly("peers {}");
  }
}
