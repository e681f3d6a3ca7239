package io.bowline.raft;

import io.bowline.raft.host.autopilot.Autopilot;
import io.bowline.raft.host.autopilot.BootstrapCall;
import io.bowline.raft.host.config.MemberChangeValidator;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.runtime.GroupActivator;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.StateHashCall;
import io.bowline.raft.runtime.request.AdminRequests;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.threads.StackSpaceProbe;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Administrative operations on a group. Membership changes (Raft paper §6) and leadership
/// transfers must be called on the leader. Status, events, snapshots and backups work on any
/// member.
///
/// The leader runs one membership change at a time, until it completes, is refused or times out. If
/// the outcome is [MembershipOutcome.Unknown], repeat the change on the current leader with the
/// same [#at] index. It then resumes where it stopped and repeats no step.
///
/// Immutable and thread-safe. Only [#usableBytes] blocks. Futures complete on the callback
/// executor, never exceptionally.
public final class RaftAdmin {

  private final RaftNode<?, ?> node;
  private final NodeRuntime runtime;
  private final OptionalLong expectedIndex;
  private final boolean force;

  /// Null unless [#within] was called.
  private final @Nullable Duration timeout;

  private final long maxCatchUpBytes;
  private final Consumer<CatchUp> progress;

  RaftAdmin(RaftNode<?, ?> node) {
    this(node, OptionalLong.empty(), false, null, 64L << 30, _ -> {});
  }

  private RaftAdmin(
      RaftNode<?, ?> node,
      OptionalLong expectedIndex,
      boolean force,
      @Nullable Duration timeout,
      long maxCatchUpBytes,
      Consumer<CatchUp> progress) {
    this.node = node;
    this.runtime = node.runtime();
    this.expectedIndex = expectedIndex;
    this.force = force;
    this.timeout = timeout;
    this.maxCatchUpBytes = maxCatchUpBytes;
    this.progress = progress;
  }

  private Duration timeoutOrDefault() {
    return timeout == null ? Duration.ofMinutes(1) : timeout;
  }

  private long timeoutNanos() {
    return Math.min(TimeUnit.NANOSECONDS.convert(timeoutOrDefault()), TimeUnit.DAYS.toNanos(365));
  }

  /// Makes membership changes conditional, like a compare-and-set. A change runs only if no other
  /// change has modified the membership since the given index. Otherwise its outcome is [Done] if
  /// the membership already is as requested, and [MembershipOutcome.Conflict] if not. The default
  /// is the index of the current membership when the leader receives the call.
  ///
  /// @param index a membership index, from [#members] or from an outcome
  /// @return a copy of this object with the setting changed
  public RaftAdmin at(long index) {
    return new RaftAdmin(node, OptionalLong.of(index), force, timeout, maxCatchUpBytes, progress);
  }

  /// Sets the timeout for membership changes, snapshots, backups and [#groups] calls. The leader
  /// checks the timeout of a change once per heartbeat interval.
  ///
  /// @param maxDuration positive and at most one year; by default one minute, which for a backup
  ///   counts from its last progress
  /// @return a copy of this object with the setting changed
  public RaftAdmin within(Duration maxDuration) {
    return new RaftAdmin(
        node,
        expectedIndex,
        force,
        Objects.requireNonNull(maxDuration, "longest"),
        maxCatchUpBytes,
        progress);
  }

  /// Limits how much data a membership change may send to a learner that is catching up.
  ///
  /// @param maxBytes bytes of entries and snapshots; positive; by default 64 GiB
  /// @return a copy of this object with the setting changed
  public RaftAdmin withinBytes(long maxBytes) {
    return new RaftAdmin(node, expectedIndex, force, timeout, maxBytes, progress);
  }

  /// Skips the checks that refuse a change with [Reason#NOT_CAUGHT_UP] or [Reason#NO_QUORUM]. A
  /// forced change can leave the group unavailable.
  ///
  /// @return a copy of this object with the setting changed
  public RaftAdmin forced() {
    return new RaftAdmin(node, expectedIndex, true, timeout, maxCatchUpBytes, progress);
  }

  /// Sets a listener for the progress of the learners that a membership change is waiting for.
  ///
  /// @param listener called once per heartbeat interval, on the callback executor; its exceptions
  ///   are logged
  /// @return a copy of this object with the setting changed
  public RaftAdmin onProgress(Consumer<CatchUp> listener) {
    return new RaftAdmin(
        node,
        expectedIndex,
        force,
        timeout,
        maxCatchUpBytes,
        Objects.requireNonNull(listener, "hears"));
  }

  /// Returns the operations that create and destroy other groups.
  ///
  /// @return an object that sends its requests from this node's host
  public GroupAdmin groups() {
    return GroupAdmin.of(node.host(), timeoutOrDefault());
  }

  /// Same as [RaftNode#status].
  ///
  /// @return this node's status; on the leader it includes every member
  public CompletableFuture<NodeStatus> status() {
    return node.status();
  }

  /// Like [RaftNode#snapshot], but waits no longer than [#within], if that was set.
  ///
  /// @return the outcome of the snapshot
  public CompletableFuture<SnapshotOutcome> snapshot() {
    return node.snapshot(timeout);
  }

  /// Hashes this replica's whole state at the first no-op entry after an index, for comparison with
  /// other replicas. On the leader, this call also appends a no-op. So call it with the leader's
  /// [NodeStatus#lastIndex] on all other members first, and then on the leader. The group keeps
  /// serving, and hashing counts against [SnapshotConfig#bytesPerSecond()].
  ///
  /// @param afterIndex the same log index on all members
  /// @param progress receives the number of bytes hashed so far, about once a second, on the
  ///   callback executor; its exceptions are logged
  /// @return the hash with its index and bootstrap ID. It is refused as [Refusal.Invalid] without a
  ///   working [ComparableState], as [Refusal.Overloaded] while another such call runs, and as
  ///   [Refusal.TimedOut] if no such no-op is applied [#within] the timeout. Cancelling the future
  ///   stops the work
  public CompletableFuture<Outcome<StateHash>> hashState(long afterIndex, LongConsumer progress) {
    StackSpaceProbe.require();
    return StateHashCall.start(
        runtime, afterIndex, timeoutNanos(), Objects.requireNonNull(progress, "progress"));
  }

  /// Subscribes to this node's future events. If the subscriber falls behind, only the newest 1,024
  /// events are kept for it.
  ///
  /// @param listener receives events one at a time and in order, on the callback executor; its
  ///   exceptions are logged
  /// @return an action that unsubscribes; events that are already queued are still delivered
  public Runnable events(Consumer<RaftEvent> listener) {
    return runtime.observer().events().subscribe(Objects.requireNonNull(listener, "hears"));
  }

  /// Returns the free space on this node's disk. Queries the file system on the calling thread.
  ///
  /// @return the free bytes, or [Long#MAX_VALUE] if unknown
  public long usableBytes() {
    return runtime.observer().usableBytes();
  }

  /// Returns the newest membership that this node knows to be committed. Works on any node, so the
  /// result may be stale.
  ///
  /// @return the membership and its index, which can be passed to [#at]
  public CompletableFuture<Done> members() {
    StackSpaceProbe.require();
    return node.membershipRequests.request();
  }

  /// Forms a new group. Call it once, on the listed host with the lowest ID, after every listed
  /// host has called [GroupBuilder#open] or [GroupBuilder#bootstrapOrResume]. Repeating it is
  /// harmless while any listed host has the group's data. If all have lost it, the call forms a
  /// new, empty group.
  ///
  /// @return [Done] once this replica belongs to a group. On another host, the call is refused with
  ///   [Reason#NOT_LEADER], which names the right one. After the timeout, the outcome is
  ///   [MembershipOutcome.Unknown] and names the missing hosts. The permission to form a group ends
  ///   with the call, also if it is cancelled
  public CompletableFuture<MembershipOutcome> bootstrap() {
    StackSpaceProbe.require();
    RaftHost host = node.host();
    Autopilot autopilot = host.services.autopilot();
    Collection<NodeId> initial =
        autopilot == null || node.autopilotStatus() == null
            ? runtime.membership().members().stream().map(Member::id).toList()
            : autopilot.list().hosts().keySet();
    long nanos =
        Math.min(TimeUnit.NANOSECONDS.convert(timeoutOrDefault()), TimeUnit.DAYS.toNanos(365));
    CompletableFuture<MembershipOutcome> call =
        BootstrapCall.start(host.node(), initial, runtime, host.environment(), nanos);
    return host.services.callbacks("bootstrap").deliver(call, () -> call.cancel(false));
  }

  /// Adds a voter. The node must have been opened with [GroupBuilder#join]. It first becomes a
  /// learner and is promoted once it has caught up (thesis §4.2.1). A failed change can leave the
  /// learner in the group; remove it with [#removeLearner].
  ///
  /// @param id the new node
  /// @param address the `host:port` on which its transport listens
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> add(NodeId id, String address) {
    return change(List.of(new MemberChange.AddVoter(id, address)));
  }

  /// Adds a learner, which replicates the log but neither votes nor counts toward a quorum.
  ///
  /// @param id a node that was opened with [GroupBuilder#join]
  /// @param address the `host:port` on which its transport listens
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> addLearner(NodeId id, String address) {
    return change(List.of(new MemberChange.AddLearner(id, address)));
  }

  /// Promotes a learner to voter once it has caught up.
  ///
  /// @param id the learner
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> promote(NodeId id) {
    return change(List.of(new MemberChange.Promote(id)));
  }

  /// Demotes a voter to learner. A leader that demotes itself completes the change and then
  /// transfers leadership.
  ///
  /// @param id the voter
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> demote(NodeId id) {
    return change(List.of(new MemberChange.Demote(id)));
  }

  /// Removes a voter. The removed node can never become a member again with the same incarnation
  /// (storage ID); to return, it must join as a new replica (identity.md rule 17). A leader that
  /// removes itself completes the change and then transfers leadership.
  ///
  /// @param id the voter
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> remove(NodeId id) {
    return change(List.of(new MemberChange.Remove(id)));
  }

  /// Removes a learner, which does not have to be reachable. If a voter has the same node ID, as
  /// during a [#replace], the voter stays.
  ///
  /// @param id the learner
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> removeLearner(NodeId id) {
    return change(List.of(new MemberChange.RemoveLearner(id)));
  }

  /// Replaces a member with a new replica in one step, so that fault tolerance never drops. To
  /// bring back a node that lost its disk, pass the same value for `old` and `id`; the old replica
  /// must not be running in that case.
  ///
  /// @param old the member to remove once the new replica has caught up
  /// @param id a node that was opened with [GroupBuilder#join]
  /// @param address the `host:port` on which its transport listens
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> replace(NodeId old, NodeId id, String address) {
    return change(List.of(new MemberChange.Replace(old, id, address)));
  }

  /// Changes a member's address. The address is not verified, so an unforced move of a voter is
  /// refused with `NO_QUORUM` unless the other voters form a working quorum. A sole voter may
  /// always move.
  ///
  /// @param id the member
  /// @param address the `host:port` on which its transport now listens
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> move(NodeId id, String address) {
    return change(List.of(new MemberChange.Move(id, address)));
  }

  /// Sets a member's leadership priority and attributes. See [io.bowline.raft.model.Member].
  ///
  /// @param id the member
  /// @param priority the new priority; a leader transfers leadership to a higher-priority voter
  ///   that has been healthy for ten election timeouts
  /// @param attributes replaces all of the member's attributes
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> describe(
      NodeId id, int priority, List<String> attributes) {
    return change(List.of(new MemberChange.Describe(id, priority, attributes)));
  }

  /// Changes the group's limits for client sessions and leader leases. If the open sessions exceed
  /// a lowered limit, some expire when the change is applied: the least recently used ones, or
  /// those with the most bytes of cached replies.
  ///
  /// @param settings replaces the current settings; its feature and application levels are ignored,
  ///   because separate methods raise them
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> set(GroupSettings settings) {
    return change(List.of(new MemberChange.Settings(settings)));
  }

  /// Raises the feature level, which allows the library to use newer formats. All voters and
  /// learners must be running and must support the level. The change cannot be undone.
  ///
  /// @param level at least the current level
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> raiseFeatureLevel(int level) {
    return change(List.of(new MemberChange.RaiseFeatureLevel(level)));
  }

  /// Raises the application level, which enables newer commands and behavior in the state machine.
  /// All voters and learners must be running and must support the level. The change cannot be
  /// undone.
  ///
  /// @param level at least the current level
  /// @return the outcome of the change
  public CompletableFuture<MembershipOutcome> raiseApplicationLevel(int level) {
    return change(List.of(new MemberChange.RaiseApplicationLevel(level)));
  }

  /// Applies several changes as one configuration change: either all take effect or none does.
  ///
  /// @param changes at least one change, applied in order
  /// @return the outcome of the combined change
  public CompletableFuture<MembershipOutcome> change(List<MemberChange> changes) {
    StackSpaceProbe.require();
    List<MemberChange> all = List.copyOf(changes);
    try {
      MemberChangeValidator.requireValid(all, timeoutOrDefault(), maxCatchUpBytes);
    } catch (ConfigException e) {
      return CompletableFuture.completedFuture(
          new Refused(Reason.INVALID, String.valueOf(e.getMessage())));
    }
    CompletableFuture<MembershipOutcome> result = new CompletableFuture<>();
    runtime
        .adminRequests()
        .changeMembers(
            new AdminRequests.MembershipRequest(
                all,
                expectedIndex,
                force,
                timeoutOrDefault().toNanos(),
                maxCatchUpBytes,
                progress,
                false),
            result::complete);
    return result;
  }

  /// Transfers leadership to a voter (thesis §3.10). The leader brings the target's log up to date
  /// and then asks it to start an election. Proposals wait in the meantime. The transfer succeeds
  /// or is abandoned within one election timeout, regardless of [#within]. If it is abandoned, this
  /// node continues as leader.
  ///
  /// @param to the target voter
  /// @return the outcome of the transfer
  public CompletableFuture<TransferOutcome> transfer(NodeId to) {
    return transferTo(Objects.requireNonNull(to, "to"));
  }

  /// Like [#transfer(NodeId)], but picks the first voter that is up to date. If several are, it
  /// picks the one with the highest priority.
  ///
  /// @return the outcome of the transfer
  public CompletableFuture<TransferOutcome> transfer() {
    return transferTo(null);
  }

  private CompletableFuture<TransferOutcome> transferTo(@Nullable NodeId to) {
    StackSpaceProbe.require();
    CompletableFuture<TransferOutcome> result = new CompletableFuture<>();
    runtime.adminRequests().transferLeadership(to, result::complete);
    return result;
  }

  /// Confirms with a quorum that this node leads, and waits until it has applied every write that
  /// was acknowledged before this call. A [#backup] that starts afterwards has those writes.
  ///
  /// @return the applied index, or the refusal that a linearizable read would get
  public CompletableFuture<Outcome<Long>> confirmReadIndex() {
    return node.confirmReadIndex();
  }

  /// Lets a group that comes from a restore or a recovery perform its calls, run its leader tasks
  /// and follow the date (docs/operations/recover.md). Check its data first, because overdue timers
  /// fire and pending calls are repeated at once. This node must be the leader. A group that does
  /// not wait is left unchanged, so the call is safe to repeat.
  ///
  /// @param now the caller's clock, preferably from another machine than the leader's
  /// @return whether the group was waiting. The call is refused as [Refusal.Invalid] if the
  ///   leader's clock is over a minute from `now`, or over a minute behind the stored date. Other
  ///   outcomes are those of [RaftNode#propose]
  public CompletableFuture<Outcome<Boolean>> activate(Instant now) {
    return activate(now.toEpochMilli() - node.host().environment().currentTimeMillis(), false);
  }

  /// Like [#activate(Instant)], but trusts the leader's clock, so the date may step back. It also
  /// gives the date back to a sole voter whose clock is behind its stored date.
  ///
  /// @return whether the group was waiting, or had lost its date in that way
  public CompletableFuture<Outcome<Boolean>> activateAcceptingClock() {
    return activate(0, true);
  }

  private CompletableFuture<Outcome<Boolean>> activate(long callerAhead, boolean acceptsClock) {
    GroupActivator activator = runtime.activator();
    return activator == null
        ? confirmReadIndex().thenApply(read -> read.map(_ -> false))
        : confirmReadIndex()
            .thenCompose(read -> activator.activate(read, callerAhead, acceptsClock))
            .thenApplyAsync(outcome -> outcome, runtime.callbacks());
  }

  /// Takes a snapshot on this node and writes it to a stream while the group keeps serving
  /// (docs/operations/recover.md). The backup contains everything that this node has applied. To be
  /// sure that it lacks no acknowledged write, call [#confirmReadIndex] first. The whole operation
  /// must finish within the timeout set by [#within]. Without one, it fails only after a minute in
  /// which it makes no progress.
  ///
  /// A sink that writes to a node's own disk should fsync about every 32 MiB. One large fsync at
  /// the end stalls the log, and can cause an election.
  ///
  /// @param sink written and flushed on a host thread; it may block, and it is not closed
  /// @return the outcome of the backup; `NO_SNAPSHOT` if this replica is outvoted
  public CompletableFuture<BackupOutcome> backup(OutputStream sink) {
    BackupOutcome outvoted =
        new BackupOutcome.NotWritten(
            BackupOutcome.Reason.NO_SNAPSHOT,
            "this replica is outvoted, so its state may be wrong: back up another member, or name"
                + " this one with --only. See docs/operations/diverged.md");
    return runtime.isOutvoted()
        ? CompletableFuture.completedFuture(outvoted)
        : backup(sink, null).thenApply(outcome -> runtime.isOutvoted() ? outvoted : outcome);
  }

  /// Like [#backup], but also takes the state of an outvoted replica, which differs from the
  /// majority's (docs/operations/diverged.md). Do not use it for regular backups.
  ///
  /// @param sink receives the backup, as in [#backup]
  /// @return the outcome of the backup
  public CompletableFuture<BackupOutcome> backupEvenIfOutvoted(OutputStream sink) {
    return backup(sink, null);
  }

  /// For the admin API of a transport: writes an earlier backup again, byte for byte, so that the
  /// caller can resume its transfer.
  ///
  /// @param sink receives the whole backup, as in [#backup]
  /// @param head the first 88 bytes of the backup, or more
  /// @return the outcome; `NO_SNAPSHOT` if this node no longer has the backup's snapshot
  /// @throws IllegalArgumentException if the head is too short
  public CompletableFuture<BackupOutcome> repeatBackup(OutputStream sink, byte[] head) {
    if (head.length < BackupFormat.HEAD_BYTES) {
      throw new IllegalArgumentException("head has " + head.length + " bytes: pass at least 88");
    }
    return backup(sink, head.clone());
  }

  private CompletableFuture<BackupOutcome> backup(OutputStream sink, byte @Nullable [] head) {
    StackSpaceProbe.require();
    CompletableFuture<BackupOutcome> result = new CompletableFuture<>();
    OptionalLong nanos = timeout == null ? OptionalLong.empty() : OptionalLong.of(timeoutNanos());
    runtime.backup(Objects.requireNonNull(sink, "sink"), head, nanos, result::complete);
    return result;
  }

  /// Reads entries that this replica has applied, for `bowline admin archive`. This is not a change
  /// feed, because only the state machine can recognize duplicates and refused commands. The call
  /// works on any serving member, and delays neither commits nor compaction.
  ///
  /// @param bootstrapId the group's expected bootstrap ID, or null to accept any
  /// @param firstIndex the index of the first entry to read; at least 1
  /// @return the bootstrap ID, the applied index, and up to 4 MiB of entries or one larger entry.
  ///   If there are no entries although `firstIndex` is applied, this replica has compacted it. The
  ///   call is refused as [Refusal.OtherFounding] if the bootstrap ID differs, and with another
  ///   refusal if the replica is not serving or cannot read its log
  /// @throws IllegalArgumentException if `firstIndex` is less than 1
  public CompletableFuture<Outcome<AppliedEntries>> readApplied(
      @Nullable FoundingId bootstrapId, long firstIndex) {
    if (firstIndex < 1) {
      throw new IllegalArgumentException("firstIndex=" + firstIndex + ": the log begins at 1");
    }
    StackSpaceProbe.require();
    return runtime.appliedEntries().read(bootstrapId, firstIndex);
  }

  /// Sets this replica's metric `bowline.archive.timestamp.seconds`, for `bowline admin archive`.
  /// The metric does not exist before the first call. Does nothing if the node has stopped.
  ///
  /// @param until the time up to which an archive can restore the group
  public void reportArchived(Instant until) {
    runtime.appliedEntries().reportArchived(until.getEpochSecond());
  }

  /// Cancels the membership change that is pending on this leader, regardless of who requested it.
  /// The change ends with [Reason#CANCELLED]. Once its joint configuration or final entry is in the
  /// log, a change can no longer be cancelled and runs to completion.
  public void cancel() {
    StackSpaceProbe.require();
    runtime.adminRequests().cancelChange();
  }
}
