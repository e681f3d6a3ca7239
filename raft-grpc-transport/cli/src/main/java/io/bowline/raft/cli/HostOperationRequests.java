package io.bowline.raft.cli;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.HostProgress;
import io.bowline.raft.grpc.proto.ReplaceHostRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Sends the admin requests that concern a whole host, and prints their progress. */
record HostOperationRequests(ConnectionOptions remote, GrpcAdmin admin, Duration timeout) {
  /** Added to the RPC deadline so that the host can report its own timeout first. */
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
    Survey survey = remote.survey(admin);
    if (survey.hosts().isEmpty()) {
      return AdminRequestRunner.noResponse(survey);
    }
    Optional<String> target = respondingAddress(survey, id);
    if (target.isEmpty()) {
      return AdminRequestRunner.refused(
          "NOT_REACHED",
          "no host answers as '" + id + "': check the ID, and name its address in --nodes");
    }
    return send(target.get(), AdminRequest.newBuilder().setDrain(drained), "groups drained");
  }

  /** Finds the emptied host, and gives it its peers' addresses. */
  AdminOutcome replace(String id) {
    Survey survey = remote.survey(admin);
    if (survey.hosts().isEmpty()) {
      return AdminRequestRunner.noResponse(survey);
    }
    Map<String, String> members = new TreeMap<>();
    for (List<Survey.Seen> views : survey.groups().values()) {
      views
          .get(0)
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
              + ": start it there with an empty directory and empty databases. If it is running, add an address that this"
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
