package io.bowline.raft.host;

import io.bowline.raft.core.Input;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostDrain;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Tells the replicas of a host whether it is drained, and reports the progress of a drain. Each
/// replica's core moves its own leadership away, so a drain continues without a waiting caller.
///
/// Thread-safe. A timer runs only while replicas remain to be told or a caller waits.
public final class HostDrainer {
  private static final long ROUND_NANOS = 100_000_000;

  /// Telling a replica wakes its group and may start an election, so large hosts are paced.
  private static final int GROUPS_PER_ROUND = 32;

  private static final int MAX_WAITERS = 64;

  private static final class Waiter {
    final CompletableFuture<HostDrain> result = new CompletableFuture<>();
    final long deadlineNanos;
    final Consumer<HostDrain> progress;
    int reportedCount = -1;

    Waiter(long deadlineNanos, Consumer<HostDrain> progress) {
      this.deadlineNanos = deadlineNanos;
      this.progress = progress;
    }
  }

  private final NodeId self;
  private final NodeEnvironment environment;
  private final OpenGroups groups;
  private final TreeSet<GroupId> groupsToNotify = new TreeSet<>();
  private final List<Waiter> waiters = new ArrayList<>();
  private volatile boolean isDrained;
  private boolean isStopped;
  private @Nullable Runnable cancelRound;

  /// Creates the drainer of a host that is not drained.
  public HostDrainer(NodeId self, NodeEnvironment environment, OpenGroups groups) {
    this.self = self;
    this.environment = environment;
    this.groups = groups;
  }

  /// Returns whether the host declines leadership, even if it still leads some groups.
  public boolean isDrained() {
    return isDrained;
  }

  /// Drains the host. The listener and the future are called on a host thread and must not block.
  /// If too many callers wait already, the future completes at once with the current progress.
  public synchronized CompletableFuture<HostDrain> drain(
      long timeoutNanos, Consumer<HostDrain> progress) {
    if (!isDrained) {
      setDrained(true);
    }
    if (isStopped || waiters.size() >= MAX_WAITERS) {
      return CompletableFuture.completedFuture(currentProgress());
    }
    Waiter waiter = new Waiter(environment.nanoTime() + timeoutNanos, progress);
    waiters.add(waiter);
    scheduleRound(0);
    return waiter.result;
  }

  /// Lets the host lead again. Waiting calls of [#drain] end as not done.
  public synchronized void undrain() {
    setDrained(false);
  }

  private void setDrained(boolean drained) {
    isDrained = drained;
    groups.replicas().forEach(replica -> groupsToNotify.add(replica.group()));
    scheduleRound(0);
  }

  /// Applies a drain to a replica that is listed in [OpenGroups] and about to start.
  public synchronized void onOpening(NodeRuntime replica) {
    if (isDrained) {
      replica.post(new Input.Drain(true));
    }
  }

  /// Ends the waiting calls, because the host is closing.
  public void stop() {
    synchronized (this) {
      isStopped = true;
      if (cancelRound == null) {
        return;
      }
      cancelRound.run();
    }
    runRound();
  }

  private void scheduleRound(long delayNanos) {
    if (cancelRound == null && !isStopped) {
      cancelRound = environment.schedule(environment.nanoTime() + delayNanos, this::runRound);
    }
  }

  private void runRound() {
    List<Runnable> callbacks;
    synchronized (this) {
      cancelRound = null;
      // Report first, so that a replica has had a round to act before it counts as drained.
      callbacks = waiters.isEmpty() ? List.of() : updateWaiters(currentProgress());
      for (int i = 0; i < GROUPS_PER_ROUND && !groupsToNotify.isEmpty() && !isStopped; i++) {
        Replica replica = groups.replica(Objects.requireNonNull(groupsToNotify.pollFirst()));
        if (replica != null) {
          replica.runtime().post(new Input.Drain(isDrained));
        }
      }
      if (!waiters.isEmpty() || !groupsToNotify.isEmpty()) {
        scheduleRound(ROUND_NANOS);
      }
    }
    callbacks.forEach(Runnable::run);
  }

  /// Removes the waiters that are finished, and returns the callbacks to run outside the lock.
  private List<Runnable> updateWaiters(HostDrain now) {
    List<Runnable> callbacks = new ArrayList<>();
    boolean hasEnded = now.isDone() || !isDrained || isStopped;
    waiters.removeIf(waiter -> waiter.result.isCancelled());
    for (Waiter waiter : List.copyOf(waiters)) {
      if (waiter.reportedCount != now.drained()) {
        waiter.reportedCount = now.drained();
        callbacks.add(() -> waiter.progress.accept(now));
      }
      if (hasEnded || environment.nanoTime() - waiter.deadlineNanos >= 0) {
        waiters.remove(waiter);
        callbacks.add(() -> waiter.result.complete(now));
      }
    }
    return callbacks;
  }

  private HostDrain currentProgress() {
    List<Replica> replicas = groups.replicas();
    Map<GroupId, String> problems = new TreeMap<>();
    for (Replica replica : replicas) {
      String problem = isDrained ? problem(replica) : "the host was undrained";
      if (problem != null) {
        problems.put(replica.group(), problem);
      }
    }
    return new HostDrain(isDrained && problems.isEmpty(), replicas.size(), problems);
  }

  /// Returns what the drain of a replica is waiting for, or null if it is done.
  private @Nullable String problem(Replica replica) {
    if (groupsToNotify.contains(replica.group())) {
      return "the group is queued for draining";
    }
    NodeRuntime runtime = replica.runtime();
    NodeId leader = runtime.view().leader();
    if (leader != null && !leader.equals(self)) {
      return null;
    }
    List<NodeId> voters =
        runtime.membership().members().stream()
            .filter(member -> member.role().votes())
            .map(Member::id)
            .toList();
    if (leader == null) {
      // An election in progress may still need this host's vote, or may elect this host.
      boolean isRunning = runtime.bootstrapId() != null && !runtime.isStopping();
      return isRunning && voters.contains(self) ? "the group has no leader" : null;
    } else if (voters.equals(List.of(self))) {
      return "this host is the only voter";
    }
    return runtime.adminRequests().isChangingMembers()
        ? "a membership change must finish first"
        : "no other voter has taken over; they may be down, lagging or drained";
  }
}
