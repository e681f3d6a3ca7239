package io.bowline.raft.host;

import io.bowline.raft.host.ReplicaRequestGuard.Verdict;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageSender;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.NodeRuntime;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Receives requests to create, check or destroy a replica on this host, and passes them to the
/// directory that stores the host's groups. It refuses stale requests: delayed ones that could undo
/// a newer create or destroy. [ReplicaRequestSender] is the sending side.
///
/// Thread-safe, and does no I/O on the caller's thread. Checking a request and starting its work
/// are one atomic step. Answers are sent outside the lock, because the application may supply its
/// own transport.
public final class ReplicaRequestHandler implements MultiGroupServices.RequestHandler {
  private static final int MAX_PROBLEM_LENGTH = 2_000;
  private static final String LEFTOVER_REMEDY =
      " is left over from a destroyed group, destroy it and repeat the request";

  private final NodeId self;
  private final OpenGroups openGroups;
  private final List<ReplicaDirectory> directories;
  private final ReplicaRequestGuard guard;
  private final HostMessageSender sender;

  public ReplicaRequestHandler(
      NodeId self,
      OpenGroups openGroups,
      List<ReplicaDirectory> directories,
      ReplicaRequestGuard guard,
      HostMessageSender sender) {
    this.self = self;
    this.openGroups = openGroups;
    this.directories = directories;
    this.guard = guard;
    this.sender = sender;
  }

  @Override
  public void onCheck(NodeId from, HostMessage.CheckReplica check) {
    if (isAllowed(from, check)) {
      sender.send(from, check(check));
    }
  }

  @Override
  public void onGuardedRequest(NodeId from, HostMessage.Guarded guarded) {
    if (isAllowed(from, guarded.request())) {
      CompletableFuture<HostMessage> reply;
      synchronized (guard.startLock) {
        reply = start(guarded);
      }
      var _ = reply.thenAccept(message -> sender.send(from, message));
    }
  }

  @Override
  public boolean isEmptyHost() {
    return !directories.isEmpty()
        && openGroups.replicas().stream().allMatch(one -> one.runtime().bootstrapId() == null)
        && directories.stream()
            .flatMap(directory -> directory.groups().stream())
            .allMatch(group -> openGroups.replica(group) != null);
  }

  private boolean isAllowed(NodeId from, HostMessage.Request request) {
    // An empty host knows no peers and has no data to lose, so any host may ask it to join a group.
    return from.equals(self)
        || openGroups.peerHosts().contains(from)
        || (request.isJoin() && isEmptyHost());
  }

  private HostMessage check(HostMessage.CheckReplica request) {
    String subject = "the host's replica of group '" + request.group() + "'";
    OpenGroups.Replica replica = openGroups.replica(request.group());
    if (replica == null) {
      return directories.stream().anyMatch(directory -> directory.holds(request.group()))
          ? inProgress(request, subject + " is not open")
          : fail(request, subject + " was created, but is no longer there");
    }
    NodeRuntime runtime = replica.runtime();
    FoundingId bootstrapId = runtime.bootstrapId();
    if (runtime.haltedBecause() != null) {
      return fail(request, subject + " has halted: " + runtime.haltedBecause());
    } else if (bootstrapId == null) {
      FoundingStatus status = runtime.bootstrapStatus();
      return status.stopped() == null || status.state() == Founding.State.COMPLETE
          ? inProgress(request, status.text())
          : fail(request, status.stopped() + ". If the other replica" + LEFTOVER_REMEDY);
    }
    subject += ", with bootstrap ID " + bootstrapId + ",";
    if (runtime.removedAt().isPresent()) {
      return fail(request, subject + " was removed from its group. Destroy it first");
    }
    return request.needsLeader() && runtime.view().leader() == null
        ? inProgress(request, subject + " knows no leader. If it" + LEFTOVER_REMEDY)
        : answer(request, HostResult.DONE);
  }

  /// Checks a create or destroy request, starts it if it is acceptable, and returns the future
  /// reply. While an operation on the group is running, the sender is told so and retries.
  private CompletableFuture<HostMessage> start(HostMessage.Guarded guarded) {
    HostMessage.Request request = guarded.request();
    GroupId group = request.group();
    ReplicaDirectory directory = directoryFor(directories, group);
    if (directory == null) {
      return CompletableFuture.completedFuture(
          answer(
              request,
              request instanceof HostMessage.DestroyReplica
                  ? HostResult.refused(
                      "the host has no host directory, and destroys replicas only in one")
                  : HostResult.failed(
                      "the host has no host directory in which to store replicas: open one with"
                          + " RaftHost.directory")));
    }
    String running = directory.describeOperation(group);
    if (running != null) {
      return CompletableFuture.completedFuture(inProgress(request, running));
    }
    Incarnation current = directory.incarnation(group);
    String staleness = staleness(guarded, current);
    if (staleness != null) {
      return CompletableFuture.completedFuture(answer(request, HostResult.stale(staleness)));
    }
    if (!guard.hasValidNonce(guarded)) {
      return CompletableFuture.completedFuture(
          new HostMessage.Challenge(request.requestId(), guard.issueNonce(), current));
    }
    if (isNoOp(request, current)) {
      // This request changes nothing, but record it so that older requests that arrive later are
      // refused. For example, a delayed create must not follow a destroy that found no replica.
      // Requests that do change a replica are recorded by the code that changes it.
      guard.recordNoOp(guarded);
    }
    if (request instanceof HostMessage.DestroyReplica destroy) {

      if (directory.reasonNotToDestroy(group, destroy.bootstrapId()) == null) {
        guard.recordDestroy(group, destroy.bootstrapId());
      }
      CompletableFuture<HostResult> all = directory.destroy(group, destroy.bootstrapId(), current);
      for (var copy : duplicates(destroy, directory).entrySet()) {
        all =
            all.thenCompose(result ->
                result.isDone()
                    ? copy.getKey().destroy(group, destroy.bootstrapId(), copy.getValue())
                    : CompletableFuture.completedFuture(result));
      }
      return all.thenApply(result -> answer(request, result));
    }
    HostMessage.Created created = new HostMessage.Created(directory.bootstrapId(group));
    return directory
        .createReplica(group, ((HostMessage.CreateReplica) request).initial())
        .thenApply(result ->
            result.isDone()
                ? new HostMessage.Reply(request.requestId(), result, created)
                : answer(request, result));
  }

  /// Returns the replicas that the request covers in the host's other directories.
  private Map<ReplicaDirectory, Incarnation> duplicates(
      HostMessage.DestroyReplica request, ReplicaDirectory first) {
    Map<ReplicaDirectory, Incarnation> found = new LinkedHashMap<>();
    for (ReplicaDirectory other : directories) {
      Incarnation copy = other.incarnation(request.group());
      if (copy != null
          && !other.equals(first)
          && other.reasonNotToDestroy(request.group(), request.bootstrapId()) == null) {
        found.put(other, copy);
      }
    }
    return found;
  }

  /// Returns the directory that runs the operations on a group: the one that is busy with it, holds
  /// it or has unfinished work for it, or else the first. [ReplicaDirectory#createReplica] may
  /// store a new replica in another directory.
  static @Nullable ReplicaDirectory directoryFor(
      List<ReplicaDirectory> directories, GroupId group) {
    return directories.stream()
        .min(
            Comparator.comparing((ReplicaDirectory one) -> one.describeOperation(group) == null)
                .thenComparing(holdersFirst(group))
                .thenComparing(one -> !one.awaitsCleanup(group)))
        .orElse(null);
  }

  /// If several directories hold the group, prefers the open replica, and then one with data.
  static Comparator<ReplicaDirectory> holdersFirst(GroupId group) {
    return Comparator.comparing((ReplicaDirectory one) -> !one.holds(group))
        .thenComparing(one -> !one.runs(group))
        .thenComparing(one -> one.bootstrapId(group) == null);
  }

  private static boolean isNoOp(HostMessage.Request request, @Nullable Incarnation current) {
    return request instanceof HostMessage.DestroyReplica ? current == null : current != null;
  }

  /// Returns an error message if this create or destroy request could undo a newer one for the same
  /// group, or null if it may proceed.
  private @Nullable String staleness(HostMessage.Guarded guarded, @Nullable Incarnation current) {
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
      return "the host " + change;
    }
    // If the host no longer knows whether a newer request has overtaken this one, refuse it. A
    // create is still allowed if this host has never destroyed a replica: however old the request
    // is, it cannot bring a destroyed replica back.
    if (verdict == Verdict.UNKNOWN
        && (destroys || directories.stream().anyMatch(ReplicaDirectory::hasEverDestroyed))) {
      return "the host has restarted or changed many groups, and may have " + change;
    }
    return null;
  }

  private static HostMessage answer(HostMessage.Request request, HostResult result) {
    return new HostMessage.Reply(request.requestId(), HostResult.parse(truncate(result.text())));
  }

  private static HostMessage fail(HostMessage.Request request, String problem) {
    return answer(request, HostResult.failed(problem));
  }

  private static HostMessage inProgress(HostMessage.Request request, String reason) {
    return new HostMessage.InProgress(request.requestId(), truncate(reason));
  }

  private static String truncate(String text) {
    return text.substring(0, Math.min(text.length(), MAX_PROBLEM_LENGTH));
  }
}
