package io.bowline.raft.runtime.request;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Tracks membership changes and leadership transfers from submission until the core reports their
/// outcome.
///
/// Each receiver is called exactly once: on the callback executor, or on the calling thread if the
/// node has already stopped or has too many requests.
///
/// Requests may be submitted and cancelled from any thread. The Raft stage owns the tables.
public final class AdminRequests {
  /// The request ID to give the Raft core when no caller is waiting for the outcome.
  public static final long NO_TICKET = 0;

  /// The limit on changes and transfers whose receivers have not been called yet.
  static final int MAX_OUTSTANDING = 1024;

  /// The parameters of a membership change.
  ///
  /// @param readIndex index of the membership that the change is based on; empty for the current
  ///   one
  /// @param progress receives catch-up progress on the callback executor
  /// @param allowsReturn whether a learner that the change takes out may be added again
  public record MembershipRequest(
      List<MemberChange> changes,
      OptionalLong readIndex,
      boolean force,
      long withinNanos,
      long withinBytes,
      Consumer<CatchUp> progress,
      boolean allowsReturn) {}

  /// A membership change, cancellation or leadership transfer that is queued for the node's event
  /// loop, together with the callback for its outcome.
  public sealed interface Request {
    /// Notifies the receiver, on the calling thread, that this node cannot serve the request.
    void refuse(String reason);
  }

  private record Change(MembershipRequest parameters, Consumer<MembershipOutcome> receiver)
      implements Request {
    @Override
    public void refuse(String reason) {
      receiver.accept(new MembershipOutcome.Refused(MembershipOutcome.Reason.NOT_SERVED, reason));
    }
  }

  private record Cancel() implements Request {
    @Override
    public void refuse(String reason) {
      // Nobody waits for the outcome of a cancellation.
    }
  }

  private record Transfer(@Nullable NodeId target, Consumer<TransferOutcome> receiver)
      implements Request {
    @Override
    public void refuse(String reason) {
      receiver.accept(new TransferOutcome.Refused(TransferOutcome.Reason.NOT_SERVED, reason, null));
    }
  }

  /// A membership change in progress. `queuedReports` counts its progress reports that have not
  /// been delivered to the caller yet.
  private record ActiveChange(Change change, long readIndex, AtomicInteger queuedReports) {}

  private final Consumer<Request> raftStage;
  private final Supplier<Map<NodeId, String>> differences;
  private final Executor callbacks;
  private final UserCodeGuard guard;
  private final Map<Long, ActiveChange> changes = new LinkedHashMap<>();
  private final Map<Long, Transfer> transfers = new LinkedHashMap<>();
  private long lastTicket = NO_TICKET;
  private final AtomicInteger outstanding = new AtomicInteger();

  /// Whether the last queued request is a cancellation, which makes another one redundant.
  private final AtomicBoolean cancelQueued = new AtomicBoolean();

  private volatile boolean changingMembers;
  private volatile @Nullable String stopReason;

  /// Creates the tracker. `raftStage` must queue each request for the node's event loop, which then
  /// passes it to [#start]. `differences` describes the members that are known to differ from this
  /// replica.
  public AdminRequests(
      GuardedEnvironment environment,
      Consumer<Request> raftStage,
      Supplier<Map<NodeId, String>> differences) {
    this.raftStage = raftStage;
    this.differences = differences;
    this.callbacks = environment.executor(NodeEnvironment.Stage.CALLBACK);
    this.guard = environment.guard();
  }

  /// Submits a membership change.
  public void changeMembers(MembershipRequest request, Consumer<MembershipOutcome> receiver) {
    submit(new Change(request, releasing(receiver)));
  }

  /// Submits a leadership transfer. With a null target the core picks the best voter.
  public void transferLeadership(@Nullable NodeId target, Consumer<TransferOutcome> receiver) {
    submit(new Transfer(target, releasing(receiver)));
  }

  /// Cancels the membership change in progress, unless it has gone too far to be cancelled.
  public void cancelChange() {
    if (cancelQueued.compareAndSet(false, true)) {
      raftStage.accept(new Cancel());
    }
  }

  /// Whether a membership change submitted on this node is in progress.
  public boolean isChangingMembers() {
    return changingMembers;
  }

  private <T> Consumer<T> releasing(Consumer<T> receiver) {
    return outcome -> {
      outstanding.decrementAndGet();
      receiver.accept(outcome);
    };
  }

  private void submit(Request request) {
    boolean overloaded = outstanding.incrementAndGet() > MAX_OUTSTANDING;
    String reason = stopReason;
    if (reason != null) {
      request.refuse(reason);
    } else if (overloaded) {
      request.refuse(
          MAX_OUTSTANDING
              + " admin requests are outstanding on this node: wait for their outcomes");
    } else {
      raftStage.accept(request);
      cancelQueued.set(false);
    }
  }

  // ---- Raft stage

  /// Starts tracking the request and returns the input that submits it to the Raft core. Returns
  /// null if the request was refused instead.
  public @Nullable Input start(Request request, boolean bootstrapped, Supplier<CoreStatus> status) {
    return switch (request) {
      case Cancel _ -> {
        cancelQueued.set(false);
        yield new Input.CancelChange();
      }
      case Request _ when stopReason != null || !bootstrapped -> {
        String reason =
            stopReason != null ? stopReason : "group bootstrap has not completed on this node";
        callbacks.execute(() -> request.refuse(reason));
        yield null;
      }
      case Transfer transfer -> {
        transfers.put(++lastTicket, transfer);
        yield new Input.Transfer(lastTicket, transfer.target());
      }
      case Change change -> startChange(change, ++lastTicket, status);
    };
  }

  private @Nullable Input startChange(Change change, long ticket, Supplier<CoreStatus> status) {
    MembershipRequest parameters = change.parameters();
    Map<NodeId, String> differing = differences.get();
    if (!differing.isEmpty() && !parameters.force() && raisesLevel(parameters, status.get())) {
      String text =
          "the leader differs from "
              + differing.keySet()
              + ", and a raise rules out a rollback: see docs/operations/diverged.md";
      deliver(
          change.receiver(),
          new MembershipOutcome.Refused(MembershipOutcome.Reason.DIVERGED, text));
      return null;
    }
    long readIndex = parameters.readIndex().orElseGet(() -> status.get().membershipIndex());
    changes.put(ticket, new ActiveChange(change, readIndex, new AtomicInteger()));
    changingMembers = true;
    return new Input.ChangeMembers(
        ticket,
        readIndex,
        parameters.force(),
        parameters.withinNanos(),
        parameters.withinBytes(),
        parameters.changes(),
        parameters.allowsReturn());
  }

  /// Only a leader raises a level. Any other node refers the caller to it.
  private static boolean raisesLevel(MembershipRequest request, CoreStatus core) {
    GroupSettings now = core.effective().settings();
    return core.role() == NodeRole.LEADER
        && request.changes().stream()
            .anyMatch(change ->
                (change instanceof MemberChange.RaiseFeatureLevel feature
                        && feature.level() > now.featureLevel())
                    || (change instanceof MemberChange.RaiseApplicationLevel application
                        && application.level() > now.applicationLevel()));
  }

  /// Reports a new member's catch-up progress. Reports are dropped if the callback falls behind.
  public void reportProgress(long ticket, CatchUp progress) {
    ActiveChange active = changes.get(ticket);
    if (active != null && active.queuedReports().get() < Membership.MAX_MEMBERS) {
      Consumer<CatchUp> listener = active.change().parameters().progress();
      active.queuedReports().incrementAndGet();
      callbacks.execute(() -> {
        active.queuedReports().decrementAndGet();
        guard.call("the progress listener", () -> listener.accept(progress));
      });
    }
  }

  public void completeChange(long ticket, MembershipOutcome outcome) {
    ActiveChange active = changes.remove(ticket);
    changingMembers = !changes.isEmpty();
    if (active != null) {
      deliver(active.change().receiver(), outcome);
    }
  }

  public void completeTransfer(long ticket, TransferOutcome outcome) {
    Transfer transfer = transfers.remove(ticket);
    if (transfer != null) {
      deliver(transfer.receiver(), outcome);
    }
  }

  /// Completes the requests in progress as unknown, and refuses all later ones.
  public void stop(String reason) {
    stopReason = reason;
    for (ActiveChange active : changes.values()) {
      deliver(
          active.change().receiver(), new MembershipOutcome.Unknown(active.readIndex(), reason));
    }
    for (Transfer transfer : transfers.values()) {
      deliver(transfer.receiver(), new TransferOutcome.Unknown(reason));
    }
    changes.clear();
    transfers.clear();
  }

  private <T> void deliver(Consumer<T> receiver, T outcome) {
    callbacks.execute(() -> receiver.accept(outcome));
  }
}
