package io.bowline.raft.cli.remote;

import io.bowline.raft.cli.diagnosis.GroupCondition;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.ClosedReplicaView;
import io.bowline.raft.grpc.proto.HostProgress;
import io.bowline.raft.grpc.proto.ReplaceHostRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Sends the admin requests that concern a whole host, and prints their progress.
record HostOperationRequests(ConnectionOptions remote, GrpcAdmin admin, Duration timeout) {
  /// Added to the RPC deadline so that the host can report its own timeout first.
  private static final Duration GRACE = Duration.ofSeconds(10);

  HostOperationRequests {
    if (timeout.toSeconds() < 1 || timeout.toDays() > 365) {
      throw remote.usageError(
          "--within " + timeout.toSeconds() + " is out of range: give 1 second to 365 days");
    }
  }

  AdminOutcome setDrained(String id, boolean drained) {
    if (!remote.group.isEmpty()) {
      throw remote.usageError(
          "--group " + remote.group + ": omit it, because a drain covers the whole host");
    }
    Survey survey = remote.surveyOneCluster(admin);
    if (survey.hosts().isEmpty()) {
      return AdminRequestRunner.noResponse(survey);
    }
    Optional<String> target = respondingAddress(survey, id);
    if (target.isEmpty()) {
      return notReached(id);
    }
    return send(target.get(), AdminRequest.newBuilder().setDrain(drained), "groups drained");
  }

  /// Tells every host, because one that has just started may not know of an earlier pause.
  AdminOutcome setPaused(boolean paused) {
    if (!remote.group.isEmpty()) {
      throw remote.usageError("--group " + remote.group + ": omit it, because a pause covers all");
    }
    Survey survey = remote.surveyOneCluster(admin);
    if (survey.hosts().isEmpty()) {
      return AdminRequestRunner.noResponse(survey);
    }
    return survey.groups().values().stream()
        .flatMap(List::stream)
        .filter(seen -> seen.group().hasAutopilot())
        .map(Survey.Seen::address)
        .distinct()
        .map(address -> send(address, AdminRequest.newBuilder().setPauseAutopilot(paused), ""))
        .max(Comparator.comparing(AdminOutcome::getKind))
        .orElse(AdminRequestRunner.refused("INVALID", "no node that answers runs autopilot"));
  }

  private static AdminOutcome notReached(String id) {
    return AdminRequestRunner.refused(
        "NOT_REACHED",
        "no host answers as '" + id + "': check the ID, and name its address in --nodes");
  }

  /// Destroys a host's replica if its group serves without it, or if the operator has confirmed its
  /// bootstrap ID. The request names that ID, so the host keeps a replica of any other group.
  AdminOutcome destroy(String id, @Nullable String confirmed) {
    if (remote.group.isEmpty()) {
      throw remote.usageError("--group is required: name the group whose replica to destroy");
    } else if (confirmed != null && !confirmed.matches("[0-9a-f]{32}")) {
      throw remote.usageError("--confirm " + confirmed + ": give a bootstrap ID of 32 hex digits");
    }
    Survey survey = remote.surveyOneCluster(admin);
    Optional<String> target = respondingAddress(survey, id);
    if (target.isEmpty()) {
      return survey.hosts().isEmpty() ? AdminRequestRunner.noResponse(survey) : notReached(id);
    }
    List<Survey.Seen> reports = survey.groups().getOrDefault(remote.group, List.of());
    String own =
        new GroupCondition(survey, reports)
            .reportOf(id)
            .map(seen -> seen.group().getFounding())
            .orElse("");
    String bootstrapId = confirmed;
    if (bootstrapId == null && !reports.isEmpty()) {
      GroupCondition group = new GroupCondition(survey, reports);
      bootstrapId = group.servesWithout(id) ? group.best().getFounding() : null;
    }
    if (bootstrapId == null || (!own.isEmpty() && !own.equals(bootstrapId))) {
      String stored =
          GroupCondition.closedReplica(survey, id, remote.group)
              .map(ClosedReplicaView::getBootstrapId)
              .orElse(own);
      return AdminRequestRunner.refused(
          "MAY_BE_NEEDED",
          (confirmed == null
                  ? "no other host leads this replica's group with a healthy majority that excludes "
                      + id
                      + ", so the replica may be needed. Run doctor, transfer leadership, or add the"
                      + " other voters to --nodes"
                  : "the replica does not have bootstrap ID " + confirmed)
              + ". If the group has lost its majority, recover it with bowline disaster"
              + ". To destroy the replica anyway, give --confirm "
              + (stored.isEmpty()
                  ? "with its bootstrap ID, which bowline log groups prints for a stopped host"
                  : stored));
    }
    return send(target.get(), AdminRequest.newBuilder().setDestroy(bootstrapId), "");
  }

  /// Finds the emptied host, and gives it its peers' addresses.
  AdminOutcome replace(String id) {
    Survey survey = remote.surveyOneCluster(admin);
    if (survey.hosts().isEmpty()) {
      return AdminRequestRunner.noResponse(survey);
    }
    Map<String, String> members = new TreeMap<>();
    for (List<Survey.Seen> views : survey.groups().values()) {
      views
          .getFirst()
          .group()
          .getMembersList()
          .forEach(member -> members.putIfAbsent(member.getId(), member.getAddress()));
    }
    String address = members.remove(id);
    if (address == null || members.isEmpty()) {
      return AdminRequestRunner.refused(
          "UNKNOWN_MEMBER",
          "no other host lists '"
              + id
              + "' as a member: check the ID, and name a healthy host in --nodes");
    }
    Optional<String> target = respondingAddress(survey, id);
    if (target.isEmpty()) {
      return AdminRequestRunner.refused(
          "NOT_REACHED",
          id
              + " does not answer at "
              + address
              + ": start it there, with any data that it still has. If it is running, add an address that this"
              + " machine can reach to --nodes");
    }
    ReplaceHostRequest.Builder body = ReplaceHostRequest.newBuilder().putAllPeers(members);
    return send(target.get(), AdminRequest.newBuilder().setReplaceHost(body), "groups replaced");
  }

  private static Optional<String> respondingAddress(Survey survey, String id) {
    return survey.answers().stream()
        .filter(answer -> answer.host() != null && answer.host().getNode().equals(id))
        .map(Survey.Answer::address)
        .findFirst();
  }

  private AdminOutcome send(String address, AdminRequest.Builder body, String progressLabel) {
    AdminRequest request = body.setGroup(remote.group).setWithinMillis(timeout.toMillis()).build();
    try {
      return admin
          .ask(address, request, timeout.plus(GRACE), reply -> printProgress(reply, progressLabel))
          .getOutcome();
    } catch (IOException e) {
      return AdminOutcome.newBuilder()
          .setKind(AdminOutcome.Kind.UNKNOWN)
          .setMessage(e.getMessage() + ": repeat the command to continue")
          .build();
    }
  }

  private void printProgress(AdminReply reply, String label) {
    HostProgress progress = reply.getHostProgress();
    remote.printProgress(progress.getGroupsDone() + " of " + progress.getGroups() + " " + label);
  }
}
