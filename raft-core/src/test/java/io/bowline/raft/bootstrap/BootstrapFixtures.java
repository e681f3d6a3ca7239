package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.GroupWord;
import java.util.ArrayList;
import java.util.List;

/** Factories for the node IDs, incarnations, records and fake links of the bootstrap tests. */
final class BootstrapFixtures {
  private BootstrapFixtures() {}

  /** A link that does nothing, identified by its peer and name. */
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
    public void say(GroupWord word) {}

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

  /** Returns an initial list of {@code size} voters, named n1, n2 and so on. */
  static Membership list(int size) {
    List<Member> members = new ArrayList<>();
    for (int node = 1; node <= size; node++) {
      members.add(Member.voter(id(node), "host" + node + ":1"));
    }
    return Membership.of(members.toArray(Member[]::new));
  }

  /** Returns the given node's incarnation with the given number. */
  static Incarnation incarnation(int node, int number) {
    return new Incarnation(node, number);
  }

  /**
   * Returns a bootstrap record with the given incarnation number for each node, starting with n1.
   */
  static Membership record(int... incarnations) {
    Membership list = list(incarnations.length);
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < incarnations.length; i++) {
      members.add(list.members().get(i).named(incarnation(i + 1, incarnations[i])));
    }
    return new Membership(members, list.settings());
  }

  static DirectoryState state(int node, int incarnation, Founding founding, Membership list) {
    return new DirectoryState(
        incarnation(node, incarnation),
        new StartPair(1, 1),
        founding,
        list.listHash(),
        Membership.FEATURE_LEVEL,
        "host" + node + ":1");
  }
}
