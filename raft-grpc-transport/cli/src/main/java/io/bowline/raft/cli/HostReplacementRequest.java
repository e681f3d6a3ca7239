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
import java.util.TreeMap;

/** Runs {@code admin replace-host}: finds the emptied host, and gives it its peers' addresses. */
record HostReplacementRequest(ConnectionOptions remote, GrpcAdmin admin) {
  /** Added to the RPC deadline so that the host can report its own timeout first. */
  private static final Duration GRACE = Duration.ofSeconds(10);

  AdminOutcome run(String id, Duration timeout) {
    if (timeout.toSeconds() < 1 || timeout.toDays() > 365) {
      throw remote.usageError(
          "--within " + timeout.toSeconds() + " is out of range: give 1 second to 365 days");
    }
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
    for (Survey.Answer answer : survey.answers()) {
      if (answer.host() != null && answer.host().getNode().equals(id)) {
        return send(answer.address(), members, timeout);
      }
    }
    return AdminRequestRunner.refused(
        "NOT_REACHED",
        id + " does not answer at " + address + ": start it there with an empty directory");
  }

  private AdminOutcome send(String address, Map<String, String> peers, Duration timeout) {
    AdminRequest request =
        AdminRequest.newBuilder()
            .setGroup(remote.group)
            .setWithinMillis(timeout.toMillis())
            .setReplaceHost(ReplaceHostRequest.newBuilder().putAllPeers(peers))
            .build();
    try {
      return admin.ask(address, request, timeout.plus(GRACE), this::printProgress).getOutcome();
    } catch (IOException e) {
      return AdminOutcome.newBuilder()
          .setKind(AdminOutcome.Kind.UNKNOWN)
          .setMessage(e.getMessage() + ": repeat the command to continue")
          .build();
    }
  }

  private void printProgress(AdminReply reply) {
    HostProgress progress = reply.getHostProgress();
    remote.printProgress(
        progress.getGroupsDone() + " of " + progress.getGroups() + " groups replaced");
  }
}
