package io.bowline.raft.grpc.internal.admin;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.HostProgress;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostDrain;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// Runs an operator's requests that need no open group, and streams their progress.
final class HostOperationRunner {
  private static final int MAX_LISTED_PROBLEMS = 10;

  private HostOperationRunner() {}

  static void replace(
      RaftHost host, AdminRequest request, Predicate<GroupId> allowed, AdminReplyStream stream) {
    Map<NodeId, String> peers = new TreeMap<>();
    request.getReplaceHost().getPeersMap().forEach((id, at) -> peers.put(NodeId.of(id), at));
    CompletableFuture<HostReplacement> call =
        host.replaceLostReplicas(
            peers,
            allowed,
            timeout(request),
            now -> stream.offer(progress(now.replaced(), now.groups())));
    stream.onEnd(() -> call.cancel(false));
    CompletableFuture<?> _ = call.thenAccept(result -> stream.finish(outcome(host.node(), result)));
  }

  static void setDrained(RaftHost host, AdminRequest request, AdminReplyStream stream) {
    if (!request.getDrain()) {
      host.undrain();
      stream.finish(AdminCodec.done(host.node() + " accepts leadership"));
      return;
    }
    CompletableFuture<HostDrain> call =
        host.drain(timeout(request), now -> stream.offer(progress(now.drained(), now.groups())));
    stream.onEnd(() -> call.cancel(false));
    CompletableFuture<?> _ = call.thenAccept(result -> stream.finish(outcome(host.node(), result)));
  }

  static void setPaused(RaftHost host, boolean paused, AdminReplyStream stream) {
    try {
      host.setAutopilotPaused(paused);
      stream.finish(AdminCodec.done(paused ? "autopilot is paused" : "autopilot has resumed"));
    } catch (IllegalStateException e) {
      stream.finish(AdminCodec.refused("INVALID", String.valueOf(e.getMessage())));
    }
  }

  static void destroy(RaftHost host, AdminRequest request, AdminReplyStream stream) {
    GroupId group = GroupId.of(request.getGroup());
    CompletableFuture<?> _ =
        GroupAdmin.of(host, timeout(request))
            .destroy(group, FoundingId.parse(request.getDestroy()), List.of(host.node()))
            .thenAccept(result ->
                stream.finish(
                    result.isDone()
                        ? AdminCodec.done(host.node() + " has no replica of group " + group)
                        : notDestroyed(result, host.node())));
  }

  private static AdminOutcome.Builder notDestroyed(GroupsOutcome<NodeId> result, NodeId host) {
    String problem = String.join("; ", result.problems().values());
    if (result.isRefused(host)) {
      return AdminCodec.refused("NOT_DESTROYED", problem.replaceFirst("^refused: ", ""));
    }
    // A timeout or a failed cleanup may follow the deletion.
    return AdminOutcome.newBuilder().setKind(AdminOutcome.Kind.UNKNOWN).setMessage(problem);
  }

  private static Duration timeout(AdminRequest request) {
    return request.getWithinMillis() == 0
        ? Duration.ofMinutes(1)
        : Duration.ofMillis(request.getWithinMillis());
  }

  private static AdminReply.Builder progress(int groupsDone, int groups) {
    return AdminReply.newBuilder()
        .setHostProgress(HostProgress.newBuilder().setGroupsDone(groupsDone).setGroups(groups));
  }

  private static AdminOutcome.Builder outcome(NodeId host, HostReplacement result) {
    if (result.groups() == 0) {
      return AdminCodec.refused(
          "NOT_REACHED",
          "no peer reported a group of "
              + host
              + ": check that the host runs at its former address, and that its peers run this release");
    }
    String summary =
        host + " is a member of " + result.replaced() + " of its " + result.groups() + " groups";
    return result.isDone() ? AdminCodec.done(summary) : unfinished(summary, result.problems());
  }

  private static AdminOutcome.Builder outcome(NodeId host, HostDrain result) {
    String summary =
        host + " has drained " + result.drained() + " of its " + result.groups() + " groups";
    return result.isDone() ? AdminCodec.done(summary) : unfinished(summary, result.problems());
  }

  private static AdminOutcome.Builder unfinished(String summary, Map<GroupId, String> remaining) {
    String problems =
        remaining.entrySet().stream()
            .limit(MAX_LISTED_PROBLEMS)
            .map(problem -> "; " + problem.getKey() + ": " + problem.getValue())
            .collect(Collectors.joining());
    return AdminOutcome.newBuilder()
        .setKind(AdminOutcome.Kind.UNKNOWN)
        .setMessage(summary + problems + ". Repeat the request to continue");
  }
}
