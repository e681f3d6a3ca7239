package io.bowline.raft.runtime.request;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.observe.NodeMetrics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Tracks reads and watches from the mailbox until they are answered, refused or expire.
///
/// A read waits first for the core to confirm its read index, and then for the apply stage to reach
/// that index. The reads of one loop iteration share one core input per mode.
///
/// A *member read* is one that any member can serve (protocol.md rules 33, 34). Its index comes
/// from the client, from a recent ReadIndex response or from a new ReadIndex request. It stays here
/// until the apply stage may apply that index, because the apply stage answers in order and one
/// read of a distant index would block all others.
///
/// Owned by the Raft stage. Not thread-safe.
public final class ReadTracker {
  private static final Refusal HEALING =
      new Refusal.Unconfirmed(
          "this replica is replacing or reopening its database: use another member");

  private record IndexedRead(Query query, long index) {}

  private final CompletionBatch outcomes;
  private final LongSupplier tickets;
  private final DeadlineTimer deadlines;
  private final NodeMetrics metrics;
  private final Consumer<WaitingReads.Ready> applyStage;
  private final LongSupplier lastApplied;
  private final BooleanSupplier isHealing;

  /// Times the confirmation of linearizable reads, and identifies a round by its request ID.
  private final RoundTimer rounds = new RoundTimer();

  /// The reads collected during the current event loop iteration, to be submitted together.
  private final List<Query> collected = new ArrayList<>();

  /// Reads, and requests that wait for an index to be applied, that the Raft core has not confirmed
  /// yet. Keyed by request ID.
  private final Map<Long, List<Query>> unconfirmed = new LinkedHashMap<>();

  /// Reads that have their read index and were passed to the apply stage to be answered. They are
  /// kept here only so that they can be timed out.
  private final List<List<Query>> confirmed = new ArrayList<>();

  /// When each outstanding ReadIndex request was submitted, by request ID.
  private final Map<Long, Long> requestedAt = new LinkedHashMap<>();

  /// Reads that any member may serve, waiting until their index may be applied.
  private final PriorityQueue<IndexedRead> awaitingCommit =
      new PriorityQueue<>(Comparator.comparingLong(IndexedRead::index));

  /// Reads that need no leader and whose index is committed locally. They are passed to the state
  /// machine at the end of this event loop iteration.
  private List<Query> ready = new ArrayList<>();

  /// The highest index that a read in [#ready] needs.
  private long readyIndex;

  /// The highest index that the apply stage may apply.
  private long applicableIndex;

  /// The most recently obtained read index, or 0 if there is none. It covers every write
  /// acknowledged before [#freshAt], so reads that tolerate some staleness can reuse it.
  private long freshIndex;

  private long freshAt;

  /// Whether to send a ReadIndex request even though no read waits for its response.
  private boolean refreshWanted;

  private @Nullable FoundingId bootstrapId;

  /// Not null while this replica answers no read.
  private @Nullable Refusal suspension;

  /// Creates the tracker. The `deadlines` timer must call [#expire] when it fires.
  public ReadTracker(
      CompletionBatch outcomes,
      LongSupplier tickets,
      DeadlineTimer deadlines,
      NodeMetrics metrics,
      Consumer<WaitingReads.Ready> applyStage,
      LongSupplier lastApplied,
      BooleanSupplier isHealing) {
    this.outcomes = outcomes;
    this.tickets = tickets;
    this.deadlines = deadlines;
    this.metrics = metrics;
    this.applyStage = applyStage;
    this.lastApplied = lastApplied;
    this.isHealing = isHealing;
  }

  /// Sets the ID that the group received when it was formed. Called once, before the event loop
  /// starts to run the Raft core.
  public void setBootstrapId(FoundingId id) {
    bootstrapId = id;
  }

  // ---- submitting to the core

  public void add(List<? extends Query> queries) {
    collected.addAll(queries);
  }

  public int unsubmitted() {
    return collected.size();
  }

  /// Ends the round that was confirmed, and returns how long the unsubmitted reads may wait.
  public long maxLingerNanos(long now) {
    if (rounds.timedRound() != 0 && !unconfirmed.containsKey(rounds.timedRound())) {
      rounds.finish(now);
    }
    return collected.isEmpty() ? 0 : rounds.maxLingerNanos();
  }

  /// Returns whether no unsubmitted read could be answered without a round.
  public boolean mayLinger() {
    return needRound(collected);
  }

  /// Returns whether each of the reads waits for a round of heartbeats.
  public static boolean needRound(List<? extends Query> queries) {
    for (Query query : queries) {
      if (query instanceof AppliedIndexWatch || !(query.mode instanceof ReadMode.Linearizable)) {
        return false;
      }
    }
    return true;
  }

  public boolean hasUnsubmitted() {
    return !collected.isEmpty() || isRefreshDue();
  }

  private boolean isRefreshDue() {
    return refreshWanted && requestedAt.isEmpty();
  }

  /// Submits the collected reads. `now` must not precede the arrival of any of them.
  public void submit(long now, Consumer<Input> core) {
    List<Query> linearizable = new ArrayList<>(collected.size());
    List<Query> leased = new ArrayList<>(0);
    List<Query> needReadIndex = new ArrayList<>(0);
    int anyMember = 0;
    int atLeast = 0;
    int atMostOld = 0;
    for (Query query : collected) {
      if (query instanceof AppliedIndexWatch watch) {
        long timeout = watch.deadlineNanos - now;
        core.accept(new Input.Watch(register(List.of(watch)), watch.index, watch.reach, timeout));
        continue;
      }
      switch (query.mode) {
        case ReadMode.Linearizable _ -> linearizable.add(query);
        case ReadMode.Lease _ -> leased.add(query);
        case ReadMode.AtLeast least -> {
          atLeast++;
          awaitClientIndex(query, least);
        }
        case ReadMode.AtMostOld old -> {
          atMostOld++;
          if (!tryAwaitFreshIndex(query, old.ageNanos(), now)) {
            needReadIndex.add(query);
          }
        }
        case ReadMode.AnyMember _ -> {
          anyMember++;
          needReadIndex.add(query);
        }
      }
    }
    metrics.countReads(linearizable.size(), leased.size(), anyMember, atLeast, atMostOld);
    if (!leased.isEmpty()) {
      core.accept(new Input.LeaseRead(register(leased), leased.size()));
    }
    if (!linearizable.isEmpty()) {
      long ticket = register(linearizable);
      core.accept(new Input.Read(ticket, linearizable.size()));
      if (unconfirmed.containsKey(ticket)) { // A sole voter has confirmed it without a round.
        rounds.start(ticket, now);
      }
    }
    if (!needReadIndex.isEmpty() || isRefreshDue()) {
      long ticket = register(needReadIndex);
      refreshWanted = false;
      requestedAt.put(ticket, now);
      core.accept(new Input.MemberRead(ticket, needReadIndex.size()));
    }
    for (Query query : collected) {
      deadlines.fireBy(query.deadlineNanos);
    }
    collected.clear();
  }

  private long register(List<Query> queries) {
    long ticket = tickets.getAsLong();
    if (!queries.isEmpty()) {
      unconfirmed.put(ticket, queries);
    }
    return ticket;
  }

  private void awaitClientIndex(Query query, ReadMode.AtLeast least) {
    FoundingId here = Objects.requireNonNull(bootstrapId);
    if (least.founding().equals(here)) {
      await(query, least.index());
      // Ask the leader for its commit index, which in an idle group would otherwise arrive only
      // with the next heartbeat.
      refreshWanted |= least.index() > applicableIndex;
    } else {
      outcomes.refuseAndSettle(query, new Refusal.OtherFounding(least.founding(), here));
    }
  }

  private boolean tryAwaitFreshIndex(Query query, long ageNanos, long now) {
    if (!isFresh(ageNanos, now)) {
      return false;
    }
    await(query, freshIndex);
    // Request a new read index once the cached one is half as old as this read tolerates, so that
    // a steady stream of such reads never has to wait for the leader.
    refreshWanted |= requestedAt.isEmpty() && !isFresh(ageNanos / 2, now);
    return true;
  }

  private boolean isFresh(long ageNanos, long now) {
    return freshIndex > 0 && now - freshAt <= ageNanos;
  }

  private void await(Query query, long index) {
    if (index > applicableIndex) {
      awaitingCommit.add(new IndexedRead(query, index));
    } else {
      ready.add(query);
      readyIndex = Math.max(readyIndex, index);
    }
  }

  // ---- results from the core

  /// Handles the Raft core's confirmation of the reads with request ID `ticket`. They may be
  /// answered once `index` is applied.
  public void onConfirmed(long ticket, long index) {
    Long requestTime = requestedAt.isEmpty() ? null : requestedAt.remove(ticket);
    if (requestTime == null) {
      sendToApply(remove(ticket), index);
      return;
    }
    if (freshIndex == 0 || requestTime - freshAt > 0) {
      // Measure the read index's age from the request, because the response may have been delayed.
      freshAt = requestTime;
      freshIndex = index;
    }
    remove(ticket).forEach(query -> await(query, index));
  }

  public void onRefused(long ticket, Refusal refusal) {
    rounds.reset(); // A refusal must not count as a fast round.
    requestedAt.remove(ticket);
    refuse(remove(ticket), refusal);
  }

  public void onWatchReached(long ticket) {
    remove(ticket).forEach(watch -> outcomes.answer(watch, lastApplied.getAsLong()));
  }

  private List<Query> remove(long ticket) {
    List<Query> queries = unconfirmed.remove(ticket);
    return queries == null ? List.of() : queries;
  }

  /// Passes waiting reads to the apply stage if they need at most `index`, which that stage may
  /// apply.
  public void releaseUpTo(long index) {
    applicableIndex = index;
    while (!awaitingCommit.isEmpty() && awaitingCommit.element().index() <= index) {
      IndexedRead next = awaitingCommit.remove();
      await(next.query(), next.index());
    }
    if (!ready.isEmpty()) {
      sendToApply(ready, readyIndex);
      ready = new ArrayList<>();
      readyIndex = 0;
    }
  }

  private void sendToApply(List<Query> queries, long index) {
    if (suspension != null) {
      refuse(queries, suspension);
      return;
    } else if (isHealing.getAsBoolean()) {
      // Healing can take hours, and a client does not resend a query while its node is alive.
      refuse(queries, HEALING);
      return;
    }
    if (!queries.isEmpty()) {
      confirmed.removeIf(ReadTracker::allCompleted);
      confirmed.add(queries);
    }
    applyStage.accept(new WaitingReads.Ready(queries, index));
  }

  // ---- deadlines and shutdown

  /// Refuses expired reads. Returns the next deadline, or [DeadlineTimer#NEVER].
  public long expire(long now) {
    long applied = lastApplied.getAsLong();
    String noQuorum = "no quorum confirmed the read in time";
    String notApplied =
        "the read was confirmed, but timed out waiting for the state machine, which"
            + " has applied "
            + applied;
    long next = DeadlineTimer.NEVER;
    for (List<Query> queries : unconfirmed.values()) {
      next = Math.min(next, expire(queries, now, noQuorum, applied));
    }
    unconfirmed.values().removeIf(this::settleIfCompleted);
    for (List<Query> queries : confirmed) {
      next = Math.min(next, expire(queries, now, notApplied, applied));
    }
    // Forget the completed reads, but keep counting them against the request limits until the
    // apply stage has dequeued them.
    confirmed.removeIf(ReadTracker::allCompleted);
    return Math.min(next, expireMemberReads(now, applied));
  }

  private long expire(List<Query> queries, long nowNanos, String reason, long applied) {
    long next = DeadlineTimer.NEVER;
    for (Query query : queries) {
      if (query.isCompleted()) {
        continue;
      }
      if (query.deadlineNanos - nowNanos <= 0) {
        outcomes.refused(query, query.timeoutRefusal(reason, applied));
      } else {
        next = Math.min(next, query.deadlineNanos);
      }
    }
    return next;
  }

  private long expireMemberReads(long now, long applied) {
    long next = DeadlineTimer.NEVER;
    for (IndexedRead read : awaitingCommit) {
      long deadline = read.query().deadlineNanos;
      if (deadline - now <= 0) {
        outcomes.refuseAndSettle(read.query(), new Refusal.NotYet(read.index(), applied));
      } else {
        next = Math.min(next, deadline);
      }
    }
    awaitingCommit.removeIf(read -> read.query().deadlineNanos - now <= 0);
    // These reads are about to be passed to the apply stage, and are timed out only after that.
    // For now, just include their deadlines in the next timer.
    for (Query query : ready) {
      next = Math.min(next, query.deadlineNanos);
    }
    return next;
  }

  private boolean settleIfCompleted(List<Query> queries) {
    boolean completed = allCompleted(queries);
    if (completed) {
      queries.forEach(outcomes::settle);
    }
    return completed;
  }

  private static boolean allCompleted(List<Query> queries) {
    return queries.stream().allMatch(Query::isCompleted);
  }

  /// The number of submitted batches that are still tracked.
  int trackedBatches() {
    return unconfirmed.size() + confirmed.size();
  }

  public void refuseUnsubmitted(Refusal refusal) {
    refuse(collected, refusal);
    collected.clear();
  }

  private void refuse(List<Query> queries, Refusal refusal) {
    queries.forEach(query -> outcomes.refuseAndSettle(query, refusal));
  }

  /// Refuses the remote reads that this former leader confirmed but has not started. Its state
  /// machine may be stuck, and their clients would otherwise wait here instead of at the new
  /// leader.
  public void onLeadershipLost() {
    for (List<Query> queries : confirmed) {
      for (Query query : queries) {
        if (query.replyBuffer != null && query.mode.needsLeader()) {
          outcomes.refused(query, new Refusal.NotLeader());
        }
      }
    }
  }

  /// Refuses the reads that the apply stage had queued before it gave up a damaged database.
  public void onHealingStarted() {
    confirmed.forEach(queries -> queries.forEach(query -> outcomes.refused(query, HEALING)));
  }

  /// Refuses the reads that the apply stage has queued and all later ones, or ends that if null.
  public void setSuspended(@Nullable Refusal refusal) {
    suspension = refusal;
    if (refusal != null) {
      confirmed.forEach(queries -> queries.forEach(query -> outcomes.refused(query, refusal)));
    }
  }

  /// Refuses the member reads that wait for a read index or a commit, which will never come.
  public void onRemoved(Refusal refusal) {
    requestedAt.keySet().forEach(ticket -> refuse(remove(ticket), refusal));
    awaitingCommit.forEach(read -> outcomes.refuseAndSettle(read.query(), refusal));
    awaitingCommit.clear();
  }

  /// Refuses every outstanding read.
  public void stop(Refusal refusal) {
    unconfirmed.values().forEach(queries -> refuse(queries, refusal));
    confirmed.forEach(queries -> refuse(queries, refusal));
    awaitingCommit.forEach(read -> outcomes.refuseAndSettle(read.query(), refusal));
    refuse(ready, refusal);
    refuseUnsubmitted(refusal);
    unconfirmed.clear();
    confirmed.clear();
    awaitingCommit.clear();
    ready.clear();
    refreshWanted = false;
  }
}
