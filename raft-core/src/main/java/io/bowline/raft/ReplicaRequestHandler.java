package io.bowline.raft;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.multigroup.HostMessage;
import io.bowline.raft.multigroup.HostMessageSender;
import io.bowline.raft.multigroup.MultiGroupServices;
import io.bowline.raft.multigroup.OpenGroups;
import io.bowline.raft.multigroup.ReplicaRequestGuard;
import io.bowline.raft.multigroup.ReplicaRequestGuard.Verdict;
import io.bowline.raft.multigroup.ReplicaRequestSender;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Receives requests to create or destroy a replica on this host, refuses the stale ones, and passes
 * the others to a host directory. {@link ReplicaRequestSender} is the sending side.
 *
 * <p>Thread-safe, and does no I/O on the caller's thread. Checking a request and starting its work
 * are one atomic step. Answers are sent outside the lock, because the transport is user code.
 */
final class ReplicaRequestHandler implements MultiGroupServices.RequestHandler {
  private static final int MAX_PROBLEM_LENGTH = 2_000;

  private final NodeId self;
  private final OpenGroups openGroups;
  private final List<HostDirectory> directories;
  private final ReplicaRequestGuard guard;
  private final HostMessageSender sender;

  ReplicaRequestHandler(
      NodeId self,
      OpenGroups openGroups,
      List<HostDirectory> directories,
      ReplicaRequestGuard guard,
      HostMessageSender sender) {
    this.self = self;
    this.openGroups = openGroups;
    this.directories = directories;
    this.guard = guard;
    this.sender = sender;
  }

  /** Handles a request from an older release, which carries nothing that could show it is stale. */
  @Override
  public void onPlainRequest(NodeId from, HostMessage.Request request) {
    if (!ReplicaRequestSender.isCompatibilityCopy(request)) {
      handle(from, request, null);
    }
  }

  @Override
  public void onGuardedRequest(NodeId from, HostMessage.Guarded guarded) {
    handle(from, guarded.request(), guarded);
  }

  private void handle(
      NodeId from, HostMessage.Request request, HostMessage.@Nullable Guarded guarded) {
    if (from.equals(self) || openGroups.peerHosts().contains(from)) {
      CompletableFuture<HostMessage> reply = start(request, guarded);
      if (reply != null) {
        var unused = reply.thenAccept(message -> sender.send(from, message));
      }
    }
  }

  /** Returns the reply, or null while the group is busy. The sender then retries. */
  private synchronized @Nullable CompletableFuture<HostMessage> start(
      HostMessage.Request request, HostMessage.@Nullable Guarded guarded) {
    GroupId group = request.group();
    HostDirectory directory = directoryFor(group);
    if (directory == null) {
      return CompletableFuture.completedFuture(
          answer(request, "the host has no host directory: open one with RaftHost.directory"));
    }
    if (directory.isBusyWith(group)) {
      return null;
    }
    Incarnation current = directory.incarnation(group);
    if (guarded != null) {
      String refusal = refusal(guarded, current);
      if (refusal != null) {
        return CompletableFuture.completedFuture(answer(request, refusal));
      }
      if (!guard.hasValidNonce(guarded)) {
        return CompletableFuture.completedFuture(
            new HostMessage.Challenge(request.requestId(), guard.issueNonce(), current));
      }
    }
    if (isNoOp(request, current)) {
      // Real changes are recorded where they happen. A no-op must supersede older requests too.
      if (guarded == null) {
        guard.recordChange(group);
      } else {
        guard.recordNoOp(guarded);
      }
    }
    CompletableFuture<String> problem =
        request instanceof HostMessage.DestroyReplica destroy
            ? directory.destroy(group, destroy.bootstrapId(), current)
            : directory.createReplica(group, ((HostMessage.CreateReplica) request).initial());
    return problem.thenApply(text -> answer(request, text));
  }

  /** The directory that is responsible for the group, or else the one with the fewest groups. */
  private @Nullable HostDirectory directoryFor(GroupId group) {
    return directories.stream()
        .min(
            Comparator.comparing((HostDirectory one) -> !one.holds(group) && !one.isBusyWith(group))
                .thenComparing(one -> !one.awaitsCleanup(group))
                .thenComparingInt(one -> one.groups().size()))
        .orElse(null);
  }

  private static boolean isNoOp(HostMessage.Request request, @Nullable Incarnation current) {
    return request instanceof HostMessage.DestroyReplica ? current == null : current != null;
  }

  /** Explains why the request is stale, or returns null if it may proceed. */
  private @Nullable String refusal(HostMessage.Guarded guarded, @Nullable Incarnation current) {
    boolean destroys = guarded.request() instanceof HostMessage.DestroyReplica;
    if (isNoOp(guarded.request(), current)) {
      // The replica is already in the requested state, so the request is harmless even if it is
      // stale. It may be a retry after a lost answer.
      return null;
    }
    Verdict verdict = guard.check(guarded);
    boolean namesAnother =
        guarded.nonce() != null && !Objects.equals(guarded.incarnation(), current);
    String change =
        "accepted a call to "
            + (destroys ? "create" : "destroy")
            + " a replica of group '"
            + guarded.request().group()
            + "' after this request started. Repeat the request if it is still intended";
    if (verdict == Verdict.CHANGED || namesAnother) {
      return "stale request: the host " + change;
    }
    // If staleness cannot be determined, refuse. The exception is a create on a host that has
    // never destroyed a replica: it cannot bring back a destroyed one, so it is safe even if it
    // was sent before the host started.
    if (verdict == Verdict.UNKNOWN
        && (destroys || directories.stream().anyMatch(HostDirectory::hasEverDestroyed))) {
      return "stale request: the host has restarted or changed many groups, and may have " + change;
    }
    return null;
  }

  private static HostMessage answer(HostMessage.Request request, String problem) {
    return new HostMessage.Reply(
        request.requestId(), problem.substring(0, Math.min(problem.length(), MAX_PROBLEM_LENGTH)));
  }
}
