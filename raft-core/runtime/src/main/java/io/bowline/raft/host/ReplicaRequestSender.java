package io.bowline.raft.host;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageSender;
import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Sends requests to create, check or destroy a replica, and retries each until it is answered or
/// times out.
///
/// A request that changes a replica takes two round trips. The receiver answers the first
/// [HostMessage.Guarded] with a [HostMessage.Challenge], and acts when the sender repeats the
/// challenge's nonce and incarnation. [ReplicaRequestGuard] explains why.
///
/// Thread-safe.
public final class ReplicaRequestSender {
  private static final long RETRY_NANOS = 500_000_000L;

  private static final String CLOSED = "this host was closed before the answer arrived";

  /// A bootstrap takes milliseconds, so checks start at this interval, which then doubles.
  private static final long FIRST_CHECK_RETRY_NANOS = 10_000_000L;

  /// A host that has not answered for this long counts as silent.
  private static final long SILENCE_NANOS = 6 * RETRY_NANOS;

  /// An unanswered request. The enclosing instance guards the mutable fields.
  private static final class Pending {
    final NodeId host;
    final HostMessage.Request request;
    final long startedNanos;
    final long timeoutNanos;
    final CompletableFuture<HostMessage.Reply> reply = new CompletableFuture<>();

    /// The host's latest reason for not replying yet, and when it arrived.
    @Nullable String progress;

    long progressNanos;

    /// The short-lived token that the receiving host last issued for this request. Retries include
    /// it to prove that they are not old, delayed messages. Null until the first token arrives.
    HostMessage.@Nullable Nonce nonce;

    /// Identifies the replica that the receiving host had when it first responded to this request.
    /// It is never updated, so a retry cannot affect a replica that was created later.
    @Nullable Incarnation incarnation;

    Pending(NodeId host, HostMessage.Request request, long startedNanos, long timeoutNanos) {
      this.host = host;
      this.request = request;
      this.startedNanos = startedNanos;
      this.timeoutNanos = timeoutNanos;
    }
  }

  private final NodeEnvironment environment;
  private final HostMessageSender sender;
  private final OpenGroups openGroups;
  private final Map<Long, Pending> pendingById = new TreeMap<>();
  private int sequence;
  private boolean stopped;

  /// Creates the sender of a host that has just started.
  public ReplicaRequestSender(
      NodeEnvironment environment, HostMessageSender sender, OpenGroups openGroups) {
    this.openGroups = openGroups;
    this.environment = environment;
    this.sender = sender;
    this.sequence = environment.random("errands").nextInt();
  }

  /// Returns the bootstrap ID of this host's open replica of the group, or null if it has none.
  public @Nullable FoundingId localBootstrapId(GroupId group) {
    OpenGroups.Replica local = openGroups.replica(group);
    return local == null ? null : local.runtime().bootstrapId();
  }

  /// Sends a request to a host.
  ///
  /// @param request builds the request from its ID
  /// @return completes on any thread; a caller that completes it ends the retries
  public CompletableFuture<HostMessage.Reply> send(
      NodeId host, LongFunction<HostMessage.Request> request, long timeoutNanos) {
    return send(host, request, environment.nanoTime(), timeoutNanos);
  }

  /// Sends a request of a call that started earlier. Its age and its timeout count from then.
  public CompletableFuture<HostMessage.Reply> send(
      NodeId host,
      LongFunction<HostMessage.Request> request,
      long startedNanos,
      long timeoutNanos) {
    long id;
    Pending pending;
    synchronized (this) {
      if (stopped) {
        return CompletableFuture.completedFuture(
            new HostMessage.Reply(0, HostResult.failed(CLOSED)));
      }
      id = Integer.toUnsignedLong(++sequence);
      pending = new Pending(host, request.apply(id), startedNanos, timeoutNanos);
      pendingById.put(id, pending);
    }
    var _ = pending.reply.thenRun(() -> forget(id));
    attempt(
        id,
        pending.request instanceof HostMessage.CheckReplica
            ? FIRST_CHECK_RETRY_NANOS
            : RETRY_NANOS);
    return pending.reply;
  }

  private synchronized void forget(long id) {
    pendingById.remove(id);
  }

  private void attempt(long id, long retryNanos) {
    Pending pending;
    synchronized (this) {
      pending = pendingById.get(id);
    }
    if (pending == null) {
      return;
    }
    if (environment.nanoTime() - pending.startedNanos >= pending.timeoutNanos) {
      fail(pending, describeTimeout(pending));
      return;
    }
    sender.send(
        pending.host, pending.request.changesReplica() ? guarded(pending) : pending.request);
    Runnable cancelRetry =
        environment.schedule(
            environment.nanoTime() + retryNanos,
            () -> attempt(id, Math.min(2 * retryNanos, RETRY_NANOS)));
    var _ = pending.reply.thenRun(cancelRetry);
  }

  private synchronized String describeTimeout(Pending pending) {
    if (pending.progress != null
        && environment.nanoTime() - pending.progressNanos < SILENCE_NANOS) {
      return "the request timed out, and may still take effect: " + pending.progress;
    } else if (pending.nonce != null || pending.request instanceof HostMessage.CheckReplica) {
      return "the host answered at first, but has not confirmed the result. Check that it is still"
          + " running, and repeat the request";
    }
    return "the host has not answered, and may have carried out the request. Check that it is"
        + " running and shares a group with this host";
  }

  /// Remembers why the host has not replied yet, for the message of a timeout.
  public synchronized void onProgress(NodeId from, HostMessage.InProgress progress) {
    Pending pending = pendingById.get(progress.requestId());
    if (pending != null && pending.host.equals(from)) {
      pending.progress = progress.reason();
      pending.progressNanos = environment.nanoTime();
    }
  }

  private synchronized HostMessage.Guarded guarded(Pending pending) {
    long age = environment.nanoTime() - pending.startedNanos;
    return new HostMessage.Guarded(age, pending.nonce, pending.incarnation, pending.request);
  }

  /// Handles the receiving host's demand for proof that a pending request is recent, by repeating
  /// the request with the nonce that the host supplied.
  public void onChallenge(NodeId from, HostMessage.Challenge challenge) {
    Pending pending;
    synchronized (this) {
      pending = pendingById.get(challenge.requestId());
      if (pending == null || !pending.host.equals(from)) {
        return;
      }
      boolean isFirst = pending.nonce == null;
      pending.nonce = challenge.nonce();
      if (!isFirst) {
        // Leave the new nonce for the next scheduled retry. On a slow network every nonce may
        // expire in transit, so resending at once would cause an endless exchange of messages.
        return;
      }
      pending.incarnation = challenge.incarnation();
    }
    sender.send(from, guarded(pending));
  }

  /// Completes a pending request, if the answer comes from the host that it was sent to.
  public void onReply(NodeId from, HostMessage.Reply answer) {
    Pending pending;
    synchronized (this) {
      pending = pendingById.get(answer.requestId());
      if (pending == null || !pending.host.equals(from)) {
        return;
      }
    }
    pending.reply.complete(answer);
  }

  /// Fails all pending requests because this host is closing.
  public void stop() {
    Map<Long, Pending> all;
    synchronized (this) {
      stopped = true;
      all = new TreeMap<>(pendingById);
    }
    all.values().forEach(pending -> fail(pending, CLOSED));
  }

  private void fail(Pending pending, String problem) {
    onReply(
        pending.host,
        new HostMessage.Reply(pending.request.requestId(), HostResult.failed(problem)));
  }
}
