package io.bowline.raft.cli.diagnosis;

import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.ClosedReplicaView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// One row of the `bowline groups` command. The names of the components are the keys of the JSON
/// output.
///
/// @param voters empty if no replica is open, because only an open one reports its membership
/// @param closed the hosts that store a replica but do not have it open
public record GroupSummary(
    String group,
    String state,
    String leader,
    List<String> voters,
    List<String> serving,
    Set<String> closed,
    String bootstrapId) {

  /// Returns the rows, sorted by group.
  public static List<GroupSummary> rows(Survey survey) {
    Map<String, GroupSummary> rows = new TreeMap<>();
    GroupCondition.all(survey).forEach(group -> rows.put(group.id(), row(group)));
    for (HostView host : survey.hosts()) {
      for (ClosedReplicaView replica : host.getInventory().getClosedList()) {
        rows.computeIfAbsent(replica.getGroup(), _ -> rowOfClosedGroup(replica))
            .closed()
            .add(host.getNode());
      }
    }
    return List.copyOf(rows.values());
  }

  private static GroupSummary rowOfClosedGroup(ClosedReplicaView replica) {
    return new GroupSummary(
        replica.getGroup(),
        "leaderless",
        "",
        List.of(),
        List.of(),
        new TreeSet<>(),
        replica.getBootstrapId());
  }

  private static GroupSummary row(GroupCondition group) {
    List<String> voters = group.voters().stream().map(MemberView::getId).toList();
    List<String> serving =
        group.voters().stream()
            .filter(voter -> group.problemOf(voter).isEmpty())
            .map(MemberView::getId)
            .toList();
    String unreachedLeader =
        group.followerOfUnreachedLeader().map(seen -> seen.group().getLeader()).orElse("");
    String state;
    if (!group.hasLeader() && unreachedLeader.isEmpty()) {
      state = group.isOrphaned() ? "orphaned" : "leaderless";
    } else if (serving.size() < voters.size()) {
      state = "degraded";
    } else {
      state = group.isMoving() ? "moving" : "healthy";
    }
    return new GroupSummary(
        group.id(),
        state,
        group.hasLeader() ? group.reports().getFirst().host().getNode() : unreachedLeader,
        voters,
        serving,
        new TreeSet<>(),
        group.best().getFounding());
  }
}
