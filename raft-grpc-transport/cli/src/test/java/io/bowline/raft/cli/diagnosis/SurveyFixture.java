package io.bowline.raft.cli.diagnosis;

import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// The status of hosts that serve the group `g`, which n1 leads. Tests then break it.
public final class SurveyFixture {
  public final Set<String> silent = new HashSet<>();
  private final Map<String, HostView.Builder> hosts = new TreeMap<>();

  /// Creates the hosts n1, n2 and so on, which have these roles.
  SurveyFixture(String... roles) {
    for (int i = 1; i <= roles.length; i++) {
      HostView.Builder host = HostView.newBuilder().setNode("n" + i).setVersion("preview 18");
      GroupView.Builder group =
          host.addGroupsBuilder().setGroup("g").setFounding("f").setIncarnation("i" + i);
      for (int member = 1; member <= roles.length; member++) {
        MemberView.Builder view =
            group
                .addMembersBuilder()
                .setId("n" + member)
                .setAddress("n" + member + ":1")
                .setIncarnation("i" + member)
                .setRole(roles[member - 1]);
        if (i == 1) {
          view.getReplicationBuilder().setAlive(true);
        }
      }
      hosts.put(host.getNode(), host);
    }
    replica("n1").setMayFail(1);
  }

  public static SurveyFixture threeVoters() {
    return new SurveyFixture("VOTER", "VOTER", "VOTER");
  }

  public HostView.Builder host(String node) {
    return hosts.get(node);
  }

  GroupView.Builder replica(String node) {
    return host(node).getGroupsBuilder(0);
  }

  /// Returns the leader's view of a member.
  MemberView.Builder member(String node) {
    return replica("n1").getMembersBuilder(List.copyOf(hosts.keySet()).indexOf(node));
  }

  /// Replaces a host's open replica with one that is only stored.
  void close(String node, String error) {
    host(node)
        .clearGroups()
        .getInventoryBuilder()
        .addClosedBuilder()
        .setGroup("g")
        .setBootstrapId("f")
        .setLastError(error);
  }

  public Survey survey() {
    return new Survey(hosts.keySet().stream().map(this::answer).toList());
  }

  private Survey.Answer answer(String node) {
    return silent.contains(node)
        ? new Survey.Answer(node + ":1", null, "refused", 0)
        : new Survey.Answer(node + ":1", host(node).build(), "", 0);
  }
}
