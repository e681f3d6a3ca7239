package io.bowline.raft.cli;

import com.google.gson.Gson;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.ClosedReplicaView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.MemberView;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code groups} command, which prints one row for each group that any host stores. */
@Command(
    name = "groups",
    mixinStandardHelpOptions = true,
    description = "Prints the state of each group, including those that no host has open.",
    footer = "Exit code: 0 a node responded, 2 wrong usage, 4 no node responded.")
final class GroupsCommand implements Callable<Integer> {
  @Mixin WatchOption watch = new WatchOption();
  @Mixin ConnectionOptions remote = new ConnectionOptions();

  /**
   * One group. The names of the components are the keys of the JSON output.
   *
   * @param voters empty if no replica is open, because only an open one reports its membership
   * @param closed the hosts that store a replica but do not have it open
   */
  record Row(
      String group,
      String state,
      String leader,
      List<String> voters,
      List<String> serving,
      Set<String> closed,
      String bootstrapId) {}

  @Override
  public Integer call() throws InterruptedException {
    return watch.run(remote, this::print);
  }

  private int print(Survey survey) {
    if (survey.hosts().isEmpty()) {
      return remote.printOutcome(AdminRequestRunner.noResponse(survey));
    } else if (remote.isJson()) {
      Gson gson = new Gson();
      rows(survey).forEach(row -> EscapingPrinter.println(gson.toJson(row)));
    } else {
      Table table = new Table("GROUP STATE LEADER SERVING VOTERS CLOSED BOOTSTRAP-ID");
      for (Row row : rows(survey)) {
        table.add(
            row.group(),
            row.state(),
            row.leader(),
            row.voters().isEmpty() ? "" : row.serving().size() + "/" + row.voters().size(),
            String.join(",", row.voters()),
            String.join(",", row.closed()),
            row.bootstrapId());
      }
      table.print();
    }
    survey.answers().stream()
        .filter(answer -> answer.host() == null)
        .forEach(one -> remote.printProgress(one.address() + " does not answer: " + one.failure()));
    return ConnectionOptions.DONE;
  }

  /** Returns the rows, sorted by group. */
  static List<Row> rows(Survey survey) {
    Map<String, Row> rows = new TreeMap<>();
    GroupCondition.all(survey).forEach(group -> rows.put(group.id(), row(group)));
    for (HostView host : survey.hosts()) {
      for (ClosedReplicaView replica : host.getInventory().getClosedList()) {
        rows.computeIfAbsent(replica.getGroup(), id -> rowOfClosedGroup(replica))
            .closed()
            .add(host.getNode());
      }
    }
    return List.copyOf(rows.values());
  }

  private static Row rowOfClosedGroup(ClosedReplicaView replica) {
    return new Row(
        replica.getGroup(),
        "leaderless",
        "",
        List.of(),
        List.of(),
        new TreeSet<>(),
        replica.getBootstrapId());
  }

  private static Row row(GroupCondition group) {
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
    return new Row(
        group.id(),
        state,
        group.hasLeader() ? group.reports().get(0).host().getNode() : unreachedLeader,
        voters,
        serving,
        new TreeSet<>(),
        group.best().getFounding());
  }
}
