package io.bowline.raft.runtime.compare;

import io.bowline.raft.core.Input.PeersCompared;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.runtime.compare.HashReport.Hash;
import io.bowline.raft.runtime.compare.HashReport.Status;
import io.bowline.raft.runtime.compare.HashReport.Window;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.EventFeed;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.storage.snapshot.ReplicaMarks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Compares this replica's hashes with those of the other members, and reports differences. If the
/// [OutvoteTracker] finds that a majority differs, it stops this replica from serving, and stores
/// that.
///
/// 1. A new reply starts a timer, unless it is running. An idle group has no timer, unless this
///    replica is a suspect or outvoted.
/// 2. When the timer fires, the replica sends its recent [ReplyHashes] to every other member. The
///    report is a host message, so it wakes no quiescent group.
/// 3. The receiver compares the windows that it has too, and ignores all others. If it lags, its
///    own report will cover the same windows later.
/// 4. A replica that finds a new difference sends all its hashes at once, so that the other members
///    can tell whom they agree with.
/// 5. A trusted replica answers each report of one that is not, with its confirmation and its
///    state's hash.
///
/// A difference is remembered until either replica restarts, restores a snapshot or leaves the
/// group. Later equal replies prove nothing about the part of the state that differed.
///
/// Members that support different application levels may encode equal replies differently. Their
/// different replies are therefore reported separately, without the gauge and the event of a
/// divergence, whose runbook removes replicas. Different states are always a divergence.
///
/// Thread-safe. No lock that a transport thread takes is held while user code runs.
public final class ReplicaComparator implements ReplyHashes.Listener {
  /// The delay starts here and doubles, because most divergence starts with a deployment.
  private static final long FIRST_DELAY_NANOS = 1_000_000_000L;

  /// A difference from the state that a peer's report identified by `stateId`.
  ///
  /// @param isDivergence false if only the replies of two application levels differ
  /// @param repliesIndex the last index of the replies that show a divergence, or 0 for other
  ///   evidence
  private record Difference(
      Peer peer, long stateId, String evidence, boolean isDivergence, long repliesIndex) {}

  private final Peer self;
  private final int applicationLevel;
  private final ReplyHashes hashes;
  private final Supplier<Membership> membership;
  private final Supplier<@Nullable FoundingId> bootstrapId;
  private final ReplicaMarks marks;
  private final GuardedEnvironment environment;
  private final NodeMetrics metrics;
  private final EventFeed events;

  /// Told whether the replica is outvoted, at each change. Runs under the lock.
  private final Consumer<Boolean> onOutvoted;

  /// Told what is known of the other members, at each change. Runs under the lock.
  private final Consumer<PeersCompared> onPeersCompared;

  /// The disputed index when this replica was outvoted, or 0. Written under the lock.
  private volatile long outvotedIndex;

  /// The [#outvotedIndex] that is durable, or -1 if unknown. Written under its lock.
  private volatile long storedIndex;

  private final Lock storeLock = new ReentrantLock();

  /// Null while comparisons are disabled, and after the node has stopped.
  private volatile @Nullable BiConsumer<NodeId, HashReport> sender;

  /// Cancels the timer. Null unless a report is due. Written under the lock.
  private volatile @Nullable Runnable timer;

  /// The last index of the replies that have differed, or 0 once the states have been compared at
  /// or after it. Written under the lock.
  private volatile long disputedRepliesIndex;

  private Runnable onOutvotedReport = () -> {};

  /// Replaced as a whole, under the lock.
  private volatile Map<NodeId, Difference> differences = Map.of();

  // Guarded by this.
  private final RandomGenerator random;
  private final OutvoteTracker votes;
  private long stateId;
  private HashReport.@Nullable State state;
  private long intervalNanos;
  private long delayNanos;
  private PeersCompared publishedPeers = new PeersCompared(List.of(), List.of());

  /// The first index of the window that was unfinished in the last report.
  private long unsentIndex;

  /// The index of the state that last cleared this replica. Earlier replies no longer count.
  private long clearedIndex;

  /// Keeps the gauge's updates in order.
  private final Object gaugeLock = new Object();

  public ReplicaComparator(
      Peer self,
      int applicationLevel,
      ReplyHashes hashes,
      Supplier<Membership> membership,
      Supplier<@Nullable FoundingId> bootstrapId,
      ReplicaMarks marks,
      GuardedEnvironment environment,
      NodeMetrics metrics,
      EventFeed events,
      Consumer<Boolean> onOutvoted,
      Consumer<PeersCompared> onPeersCompared) {
    this.self = self;
    this.applicationLevel = applicationLevel;
    this.hashes = hashes;
    this.membership = membership;
    this.bootstrapId = bootstrapId;
    this.environment = environment;
    this.metrics = metrics;
    this.events = events;
    this.marks = marks;
    this.onOutvoted = onOutvoted;
    this.onPeersCompared = onPeersCompared;
    this.votes = new OutvoteTracker(self);
    this.random = environment.random("replica comparison");
    this.stateId = random.nextLong();
  }

  /// Enables comparisons. Called at most once, before the node starts.
  public synchronized void enable(long interval, BiConsumer<NodeId, HashReport> send) {
    intervalNanos = interval;
    delayNanos = Math.min(interval, FIRST_DELAY_NANOS);
    sender = send;
    hashes.enable(this);
  }

  /// Sets what runs after each report of an outvoted member, while the replies are disputed.
  public synchronized void onOutvotedReport(Runnable action) {
    onOutvotedReport = action;
  }

  /// Whether replies have differed, and nothing shows yet whether the states do too.
  public boolean areRepliesDisputed() {
    return disputedRepliesIndex > 0 && !differences.isEmpty();
  }

  /// Takes over an earlier start's verdict, even if comparisons are disabled now.
  public void start(FoundingId group) {
    long stored = marks.outvotedIndex(group);
    synchronized (this) {
      storedIndex = stored;
      votes.reset(stored);
      publishVerdict();
    }
  }

  public boolean isOutvoted() {
    return outvotedIndex > 0;
  }

  /// Describes, for each member that is known to differ from this replica, what differed.
  public Map<NodeId, String> differences() {
    return describe(true);
  }

  /// Describes the replies that differed from those of members with another application level.
  public Map<NodeId, String> versionDifferences() {
    return describe(false);
  }

  private Map<NodeId, String> describe(boolean isDivergence) {
    Map<NodeId, String> described = new TreeMap<>();
    for (Difference difference : differences.values()) {
      if (difference.isDivergence() == isDivergence) {
        described.put(difference.peer().id(), difference.evidence());
      }
    }
    return described;
  }

  // ---- sending

  @Override
  public void onBatchApplied(boolean hasNewReplies) {
    // A batch without replies may have removed a member that differs.
    if (timer == null && (hasNewReplies || !differences.isEmpty())) {
      startTimer();
    }
  }

  @Override
  public synchronized void onRestored() {
    stateId = random.nextLong();
    state = null;
    votes.reset(outvotedIndex); // an outvoted replica may have restored its own snapshot
    if (!differences.isEmpty()) {
      setDifferences(Map.of());
      startTimer(); // so that the other members forget the difference too
    }
  }

  /// Sends a hash of the whole state, which the other members are computing too.
  public synchronized void onStateHashed(HashReport.State hashed) {
    state = hashed;
    clearIfStateIsShared();
    inBackground(this::sendReport);
  }

  /// Tells a new leader at once if this replica is outvoted, because a restart forgets that.
  public void onLeaderKnown() {
    if (isOutvoted()) {
      inBackground(this::sendReport);
    }
  }

  private synchronized void startTimer() {
    if (timer == null && sender != null) {
      // The jitter spreads the reports of a host's groups.
      long deadline = environment.nanoTime() + delayNanos - random.nextLong(delayNanos / 4 + 1);
      delayNanos = Math.min(intervalNanos, 2 * delayNanos);
      timer = environment.schedule(deadline, this::onTimer);
    }
  }

  private synchronized void onTimer() {
    timer = null;
    inBackground(this::sendReport);
  }

  private void sendReport() {
    BiConsumer<NodeId, HashReport> send = sender;
    FoundingId group = bootstrapId.get();
    if (send != null && group != null) {
      nextReports(group, membership.get()).forEach(send);
      storeVerdict(group);
    }
  }

  private synchronized Map<NodeId, HashReport> nextReports(FoundingId group, Membership members) {
    Map<NodeId, Difference> remaining = new TreeMap<>(differences);
    remaining.values().removeIf(difference -> !areMembers(members, difference.peer()));
    setDifferences(remaining);
    List<Window> unsent =
        windows().stream().filter(window -> window.firstIndex() >= unsentIndex).toList();
    if (!unsent.isEmpty()) {
      unsentIndex = unsent.getLast().firstIndex();
    }
    if (votes.status() != Status.TRUSTED || storedIndex != outvotedIndex) {
      startTimer(); // a report may be lost, a member may restart, and the store may fail
    }
    Map<NodeId, HashReport> reports = new TreeMap<>();
    for (Member member : members.members()) {
      reports.putIfAbsent(
          member.id(),
          new HashReport(
              group,
              self.incarnation(),
              stateId,
              applicationLevel,
              state,
              unsent,
              votes.standingFor(member.id())));
    }
    reports.remove(self.id());
    return reports;
  }

  private List<Window> windows() {
    return hashes.windows().stream().filter(window -> window.firstIndex() > clearedIndex).toList();
  }

  private boolean areMembers(Membership members, Peer peer) {
    return members.member(self) != null && members.member(peer) != null;
  }

  // ---- receiving

  /// Compares a report with this replica's hashes. Does not block.
  public synchronized void onReport(NodeId from, HashReport report) {
    Peer peer = new Peer(from, report.sender());
    if (sender == null
        || !report.bootstrapId().equals(bootstrapId.get())
        || !areMembers(membership.get(), peer)) {
      return;
    }
    List<Hash> differing = findDiffering(report);
    trackDispute(from, report);
    recordDifference(peer, report, findDifference(peer, report, differing));
    if (report.applicationLevel() != applicationLevel) {
      differing.removeIf(Window.class::isInstance);
    }
    Status before = votes.status();
    votes.onReport(peer, report, differing, membership.get(), stateId);
    clearIfStateIsShared();
    publishVerdict();
    publishPeers();
    boolean owesAnswer = before == Status.TRUSTED && report.standing().status() != Status.TRUSTED;
    if (votes.status() != before || owesAnswer) {
      inBackground(this::sendReport);
    }
  }

  private void trackDispute(NodeId from, HashReport report) {
    HashReport.State other = report.state();
    if (differences.containsKey(from)
        && state != null
        && other != null
        && state.index() == other.index()
        && other.index() >= disputedRepliesIndex) {
      disputedRepliesIndex = 0;
    } else if (areRepliesDisputed() && report.standing().status() == Status.OUTVOTED) {
      // A majority has confirmed the verdict, so it knows of the dispute too.
      inBackground(onOutvotedReport);
    }
  }

  private void recordDifference(Peer peer, HashReport report, @Nullable Difference found) {
    NodeId from = peer.id();
    Difference known = differences.get(from);
    if (known != null
        && known.stateId() == report.stateId()
        && (known.isDivergence() || found == null || !found.isDivergence())) {
      return;
    }
    Map<NodeId, Difference> next = new TreeMap<>(differences);
    if (found == null) {
      next.remove(from);
    } else {
      next.put(from, found);
      disputedRepliesIndex = Math.max(disputedRepliesIndex, found.repliesIndex());
      unsentIndex = 0;
      inBackground(() -> announce(found));
    }
    setDifferences(next);
  }

  /// Returns the report's hashes for which this replica has another, with the state's first.
  private List<Hash> findDiffering(HashReport report) {
    List<Hash> differing = new ArrayList<>(0);
    HashReport.State own = state;
    HashReport.State other = report.state();
    if (own != null
        && other != null
        && own.index() == other.index()
        && own.version() == other.version()
        && own.hash() != other.hash()) {
      differing.add(other);
    }
    for (Window window : windows()) {
      for (Window theirs : report.windows()) {
        if (window.firstIndex() == theirs.firstIndex()
            && window.lastIndex() == theirs.lastIndex()
            && window.hash() != theirs.hash()) {
          differing.add(theirs);
        }
      }
    }
    return differing;
  }

  private @Nullable Difference findDifference(Peer peer, HashReport report, List<Hash> differing) {
    Hash first = differing.isEmpty() ? null : differing.getFirst();
    boolean isOutvoted = report.standing().status() == Status.OUTVOTED;
    if (first instanceof Window window) {
      boolean isDivergence = isOutvoted || report.applicationLevel() == applicationLevel;
      return new Difference(
          peer,
          report.stateId(),
          "the replies at indexes " + window.firstIndex() + " to " + window.lastIndex(),
          isDivergence,
          isDivergence ? window.lastIndex() : 0);
    } else if (first != null) {
      return new Difference(
          peer, report.stateId(), "the state at index " + first.lastIndex(), true, 0);
    }
    // A restart has dropped the evidence, but not the verdict.
    return isOutvoted && !isOutvoted()
        ? new Difference(peer, report.stateId(), "an earlier comparison", true, 0)
        : null;
  }

  private void announce(Difference difference) {
    String replicas = "this replica and " + difference.peer().id();
    String details = difference.evidence() + "; see docs/operations/diverged.md";
    if (difference.isDivergence()) {
      String text = replicas + " have diverged: they differ in " + details;
      environment.log(ReplicaComparator.class).error(null, text);
      events.publish(RaftEvent.Kind.DIVERGENCE, text);
    } else {
      String text = replicas + " support different application levels and differ in " + details;
      environment.log(ReplicaComparator.class).warn(null, text + "#during-an-upgrade");
    }
    sendReport();
  }

  private void clearIfStateIsShared() {
    HashReport.State own = state;
    if (own != null && votes.isClearedBy(own, membership.get())) {
      clearedIndex = own.index();
      stateId = random.nextLong(); // so that the other members forget the difference too
      votes.reset(0);
      setDifferences(Map.of());
      publishVerdict();
    }
  }

  private void publishVerdict() {
    boolean outvoted = votes.status() == Status.OUTVOTED;
    if (outvoted != isOutvoted()) {
      outvotedIndex = outvoted ? votes.disputedIndex() : 0;
      onOutvoted.accept(outvoted);
      startTimer();
    }
  }

  /// Does not wait for a store in progress, whose disk may be stalled. The timer retries.
  private void storeVerdict(FoundingId group) {
    if (storedIndex == outvotedIndex || !storeLock.tryLock()) {
      return;
    }
    try {
      long index = outvotedIndex;
      storedIndex = -1;
      marks.setOutvotedIndex(group, index);
      storedIndex = index;
      environment.guard().failures().clear(Work.COMPARISON, "mark");
    } catch (StorageException e) {
      environment.guard().failures().record(Work.COMPARISON, "mark", FailureTracker.describe(e));
    } finally {
      storeLock.unlock();
    }
  }

  private void setDifferences(Map<NodeId, Difference> next) {
    int diverged = differences().size();
    differences = next;
    if (differences().size() != diverged) {
      inBackground(this::publishGauge);
    }
    publishPeers();
  }

  private void publishPeers() {
    List<NodeId> differing =
        votes.membersWith(Status.TRUSTED).stream()
            .map(Peer::id)
            .filter(differences()::containsKey)
            .toList();
    PeersCompared peers = new PeersCompared(differing, votes.membersWith(Status.OUTVOTED));
    if (!peers.equals(publishedPeers)) {
      publishedPeers = peers;
      onPeersCompared.accept(peers);
    }
  }

  private void publishGauge() {
    synchronized (gaugeLock) {
      if (sender != null) { // a stopped node may have closed its metrics sink
        metrics.setDivergedPeers(differences().size());
      }
    }
  }

  private void inBackground(Runnable task) {
    if (sender != null) {
      environment.retryingExecutor(NodeEnvironment.Stage.BACKGROUND).execute(task);
    }
  }

  /// Stops sending and comparing.
  public synchronized void stop() {
    sender = null;
    Runnable cancel = timer;
    if (cancel != null) {
      cancel.run();
    }
  }
}
