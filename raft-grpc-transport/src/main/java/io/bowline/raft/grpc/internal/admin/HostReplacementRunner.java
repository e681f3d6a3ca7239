package io.bowline.raft.grpc.internal.admin;

import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.HostProgress;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Runs {@link RaftHost#replaceLostReplicas} for an operator, until it ends or the operator leaves.
 */
final class HostReplacementRunner {
  private static final int MAX_LISTED_PROBLEMS = 10;

  private HostReplacementRunner() {}

  static void start(
      RaftHost host, AdminRequest request, Predicate<GroupId> allowed, AdminReplyStream stream) {
    Map<NodeId, String> peers = new TreeMap<>();
    request.getReplaceHost().getPeersMap().forEach((id, at) -> peers.put(NodeId.of(id), at));
    Duration timeout =
        request.getWithinMillis() == 0
            ? Duration.ofMinutes(1)
            : Duration.ofMillis(request.getWithinMillis());
    CompletableFuture<HostReplacement> call =
        host.replaceLostReplicas(peers, allowed, timeout, now -> stream.offer(progress(now)));
    stream.onEnd(() -> call.cancel(false));
    CompletableFuture<?> unused =
        call.thenAccept(result -> stream.finish(outcome(host.node(), result)));
  }

  private static AdminReply.Builder progress(HostReplacement now) {
    return AdminReply.newBuilder()
        .setHostProgress(
            HostProgress.newBuilder().setGroupsDone(now.replaced()).setGroups(now.groups()));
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
    if (result.isDone()) {
      return AdminCodec.done(summary);
    }
    String problems =
        result.problems().entrySet().stream()
            .limit(MAX_LISTED_PROBLEMS)
            .map(problem -> "; " + problem.getKey() + ": " + problem.getValue())
            .collect(Collectors.joining());
    return AdminOutcome.newBuilder()
        .setKind(AdminOutcome.Kind.UNKNOWN)
        .setMessage(summary + problems + ". Repeat the request to continue");
  }
}
