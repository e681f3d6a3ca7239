package io.bowline.raft.host;

import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.transport.Transport;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntConsumer;

/// Opens many groups concurrently, but no faster than they find leaders. Opening all of them at
/// once would overload the host, delay heartbeats and cause repeated elections.
///
/// Thread-safe.
public final class PacedGroupOpener {
  private static final long POLL_INTERVAL_NANOS = 20_000_000L;

  private static final int MAX_CONCURRENT_OPENS = 8;

  /// An open that takes this long may be hung, so it stops counting towards the concurrency limit.
  private static final long SLOW_OPEN_NANOS = 2_000_000_000L;

  /// Opening pauses while this many recently opened groups have no leader.
  private static final int MAX_LEADERLESS = 32;

  private final NodeId self;
  private final NodeEnvironment environment;
  private final Transport transport;
  private final OpenGroups openGroups;
  private final Function<GroupId, CompletableFuture<HostResult>> opening;
  private final IntConsumer progress;
  private final Map<GroupId, CompletableFuture<HostResult>> results = new TreeMap<>();
  private final AtomicInteger finished = new AtomicInteger();

  // Guarded by this.
  private final Deque<GroupId> waiting;
  private final StartupElectionTracker elections;

  /// The start times of the opens that count towards the concurrency limit.
  private final Map<GroupId, Long> startedAt = new TreeMap<>();

  /// Creates an opener. The `opening` function opens one group.
  public PacedGroupOpener(
      NodeId self,
      NodeEnvironment environment,
      Transport transport,
      OpenGroups openGroups,
      Collection<GroupId> groups,
      Function<GroupId, CompletableFuture<HostResult>> opening,
      IntConsumer progress) {
    this.self = self;
    this.environment = environment;
    this.transport = transport;
    this.openGroups = openGroups;
    this.opening = opening;
    this.progress = progress;
    this.elections =
        new StartupElectionTracker(this::isSettled, this::reachesQuorum, environment.nanoTime());
    this.waiting = new ArrayDeque<>(groups);
    groups.forEach(group -> results.put(group, new CompletableFuture<>()));
  }

  /// Starts opening the groups, and returns the future result of each.
  public Map<GroupId, CompletableFuture<HostResult>> start() {
    tick();
    return results;
  }

  private synchronized void tick() {
    long now = environment.nanoTime();
    int electing = elections.countLeaderless(now);
    startedAt.keySet().removeIf(group -> Objects.requireNonNull(results.get(group)).isDone());
    startedAt.values().removeIf(start -> now - start >= SLOW_OPEN_NANOS);
    while (!waiting.isEmpty()
        && startedAt.size() < MAX_CONCURRENT_OPENS
        && electing < MAX_LEADERLESS) {
      GroupId group = waiting.remove();
      startedAt.put(group, now);
      electing++;
      elections.add(group, now);
      var _ = opening.apply(group).thenAccept(result -> onFinished(group, result));
    }
    if (!waiting.isEmpty()) {
      Runnable _ = environment.schedule(now + POLL_INTERVAL_NANOS, this::tick);
    }
  }

  /// Whether the replica has a leader, or will hold no election because it cannot take part.
  private boolean isSettled(GroupId group) {
    Replica node = openGroups.replica(group);
    if (node == null) {
      return Objects.requireNonNull(results.get(group)).isDone();
    }
    return node.runtime().view().leader() != null
        || node.runtime().removedAt().isPresent()
        || node.runtime().isStopping();
  }

  private boolean reachesQuorum(GroupId group) {
    Replica node = openGroups.replica(group);
    if (node == null) {
      return false;
    }
    int margin = 0;
    for (Member member : node.runtime().membership().members()) {
      if (member.role().votes()) {
        margin += isResponding(member.id(), node) ? 1 : -1;
      }
    }
    return margin > 0;
  }

  /// Returns whether the other host is responding to this one, even if it has not opened the given
  /// replica's group yet.
  private boolean isResponding(NodeId other, Replica node) {
    try {
      return other.equals(self) || transport.isAnsweredBy(other);
    } catch (RuntimeException | Error e) {
      node.runtime().guard().reportException("the transport", e);
      return false;
    }
  }

  private void onFinished(GroupId group, HostResult result) {
    try {
      progress.accept(finished.incrementAndGet());
    } finally {
      Objects.requireNonNull(results.get(group)).complete(result);
    }
  }

  /// Fails the groups that are still queued. Called when the host closes, because its timers then
  /// stop.
  public synchronized void stop() {
    waiting.forEach(group ->
        Objects.requireNonNull(results.get(group))
            .complete(HostResult.failed("the host was closed")));
    waiting.clear();
  }
}
