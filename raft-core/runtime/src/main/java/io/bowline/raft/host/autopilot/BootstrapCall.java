package io.bowline.raft.host.autopilot;

import io.bowline.raft.bootstrap.BootstrapProtocol;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.Collection;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;

/// One call of `RaftAdmin.bootstrap`. It permits the bootstrap while it waits for it. The
/// permission is never stored, because empty disks cannot tell a first start from a total loss.
public final class BootstrapCall {
  private static final long CHECK_INTERVAL_NANOS = 50_000_000L;

  private final NodeRuntime runtime;
  private final NodeEnvironment environment;
  private final long deadlineNanos;
  private final CompletableFuture<MembershipOutcome> result = new CompletableFuture<>();

  private BootstrapCall(NodeRuntime runtime, NodeEnvironment environment, long timeoutNanos) {
    this.runtime = runtime;
    this.environment = environment;
    this.deadlineNanos = environment.nanoTime() + timeoutNanos;
  }

  /// Starts the call. Its future completes on any thread, and cancelling it ends the permission.
  ///
  /// @param initial the initial members, of which the lowest ID forms the group
  public static CompletableFuture<MembershipOutcome> start(
      NodeId self,
      Collection<NodeId> initial,
      NodeRuntime runtime,
      NodeEnvironment environment,
      long timeoutNanos) {
    NodeId first = initial.stream().min(Comparator.naturalOrder()).orElse(self);
    if (runtime.bootstrapId() == null && !first.equals(self)) {
      return CompletableFuture.completedFuture(
          new Refused(Reason.NOT_LEADER, "the bootstrap needs the first host, " + first, first));
    }
    BootstrapCall call = new BootstrapCall(runtime, environment, timeoutNanos);
    Runnable endPermission = runtime.permitBootstrap();
    var _ = call.result.whenComplete((_, _) -> endPermission.run());
    // A closed host has no timers, so the checks would not notice.
    var _ = runtime.logClosed().thenRun(() -> call.giveUp("the node has stopped"));
    call.check();
    return call.result;
  }

  private void check() {
    FoundingStatus status = runtime.bootstrapStatus();
    String stopped = status.stopped();
    if (runtime.bootstrapId() != null) {
      runtime.statusOnRaftStage(core ->
          result.complete(
              new MembershipOutcome.Done(
                  core.committed().id().index(), core.committed().membership())));
    } else if (stopped != null && !stopped.equals(BootstrapProtocol.AWAITS_PERMISSION)) {
      result.complete(new Refused(Reason.NOT_SERVED, stopped));
    } else if (environment.nanoTime() - deadlineNanos >= 0) {
      giveUp(status.text());
    } else if (!result.isDone()) {
      Runnable _ = environment.schedule(environment.nanoTime() + CHECK_INTERVAL_NANOS, this::check);
    }
  }

  private void giveUp(String reason) {
    result.complete(new MembershipOutcome.Unknown(0, reason));
  }
}
