package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.ReplicaState;
import java.util.ArrayList;
import java.util.List;

/// Creates the node IDs, data directory IDs, initial memberships and fake peer connections that the
/// bootstrap tests use.
final class BootstrapFixtures {
  private BootstrapFixtures() {}

  /// A fake connection to a peer that does nothing. The name distinguishes connections to the same
  /// peer.
  record FakeLink(NodeId peer, String name) implements GroupLink {
    @Override
    public GroupId group() {
      return GroupId.of("g");
    }

    @Override
    public boolean isDialled() {
      return true;
    }

    @Override
    public boolean isForEntries() {
      return false;
    }

    @Override
    public String remote() {
      return name;
    }

    @Override
    public void sendHandshake(HandshakeMessage word) {}

    @Override
    public void admit(Peer peer) {}

    @Override
    public void refuse(String reason) {}
  }

  static FakeLink link(int node, String name) {
    return new FakeLink(id(node), name);
  }

  static NodeId id(int node) {
    return NodeId.of("n" + node);
  }

  /// Returns an initial list of `size` voters, named n1, n2 and so on.
  static Membership list(int size) {
    List<Member> members = new ArrayList<>();
    for (int node = 1; node <= size; node++) {
      members.add(Member.voter(id(node), "host" + node + ":1"));
    }
    return Membership.of(members.toArray(Member[]::new)).withFeatureLevel(1);
  }

  /// Returns a fixed data directory ID for a node. Different numbers stand for different disks of
  /// that node.
  static Incarnation incarnation(int node, int number) {
    return new Incarnation(node, number);
  }

  /// Returns an initial membership of n1, n2 and so on. Each argument selects the data directory ID
  /// of one node, or leaves the node out if it is negative.
  static Membership record(int... incarnations) {
    Membership list = list(incarnations.length);
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < incarnations.length; i++) {
      if (incarnations[i] >= 0) {
        members.add(list.members().get(i).withIncarnation(incarnation(i + 1, incarnations[i])));
      }
    }
    return new Membership(members, list.settings());
  }

  static ReplicaState state(int node, int incarnation, Founding founding, Membership list) {
    return new ReplicaState(
        incarnation(node, incarnation),
        new BootId(1, 1),
        founding,
        list.listHash(),
        1,
        1,
        "host" + node + ":1");
  }
}
