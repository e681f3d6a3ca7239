package io.bowline.raft;

import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.runtime.BackupJob;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.request.AdminRequests;
import io.bowline.raft.threads.StackSpaceProbe;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Changes of a group's members (Raft paper §6) and transfers, by its leader; status, events,
 * snapshots and backups, by any member. One wish runs at a time; it goes on until it is done,
 * refused, or out of time. A wish whose outcome is {@link MembershipOutcome.Unknown} is asked
 * again, of whoever leads, with {@link #at}: it goes on where it was, and nothing is done twice.
 * Immutable and safe from any thread; no method blocks but {@link #usableBytes}. Each future
 * completes once, never exceptionally, on the callback executor.
 */
public final class RaftAdmin {

  private final RaftNode<?, ?> node;
  private final NodeRuntime runtime;
  private final OptionalLong readIndex;
  private final boolean force;
  private final Duration timeout;
  private final long bytes;
  private final Consumer<CatchUp> progress;

  RaftAdmin(RaftNode<?, ?> node) {
    this(node, OptionalLong.empty(), false, Duration.ofMinutes(1), 64L << 30, news -> {});
  }

  private RaftAdmin(
      RaftNode<?, ?> node,
      OptionalLong readIndex,
      boolean force,
      Duration timeout,
      long bytes,
      Consumer<CatchUp> progress) {
    this.node = node;
    this.runtime = node.runtime();
    this.readIndex = readIndex;
    this.force = force;
    this.timeout = timeout;
    this.bytes = bytes;
    this.progress = progress;
  }

  /**
   * Compare-and-set: a wish runs only if nothing but its own steps has changed the membership since
   * that index. Otherwise it is {@link Done} if it is true already, and else a {@link
   * MembershipOutcome.Conflict}. Without this the index is that of the membership in force when the
   * leader takes the call.
   *
   * @param index from {@link #members}, or from an outcome
   * @return another one over the same node
   */
  public RaftAdmin at(long index) {
    return new RaftAdmin(node, OptionalLong.of(index), force, timeout, bytes, progress);
  }

  /**
   * The same with another time for each wish; it is looked at with each heartbeat.
   *
   * @param longest above 0, at most a year; by default a minute
   * @return another one over the same node
   */
  public RaftAdmin within(Duration longest) {
    return new RaftAdmin(
        node, readIndex, force, Objects.requireNonNull(longest, "longest"), bytes, progress);
  }

  /**
   * The same with another bound on what a learner is sent before it has caught up.
   *
   * @param most bytes of entries and snapshots, above 0; by default 64 GiB
   * @return another one over the same node
   */
  public RaftAdmin withinBytes(long most) {
    return new RaftAdmin(node, readIndex, force, timeout, most, progress);
  }

  /**
   * The same, without the refusals {@link Reason#NOT_CAUGHT_UP} and {@link Reason#NO_QUORUM}: the
   * group may serve nobody afterwards.
   *
   * @return another one over the same node
   */
  public RaftAdmin forced() {
    return new RaftAdmin(node, readIndex, true, timeout, bytes, progress);
  }

  /**
   * The same, and somebody hears how far each learner is for which a wish waits.
   *
   * @param hears with each heartbeat, on the callback executor; what it throws is logged
   * @return another one over the same node
   */
  public RaftAdmin onProgress(Consumer<CatchUp> hears) {
    return new RaftAdmin(
        node, readIndex, force, timeout, bytes, Objects.requireNonNull(hears, "hears"));
  }

  /**
   * For other groups than this node's.
   *
   * @return makes and destroys them, by this node's host
   */
  public GroupAdmin groups() {
    return new GroupAdmin(node.host, timeout);
  }

  /**
   * As {@link RaftNode#status}.
   *
   * @return a picture of this node; a leader's has its members
   */
  public CompletableFuture<NodeStatus> status() {
    return node.status();
  }

  /**
   * As {@link RaftNode#snapshot}.
   *
   * @return what became of it
   */
  public CompletableFuture<SnapshotOutcome> snapshot() {
    return node.snapshot();
  }

  /**
   * Follows what happens to this node from now on. Of a follower that is slow the newest 1,024
   * events wait.
   *
   * @param hears one at a time and in order, on the callback executor; what it throws is logged
   * @return ends it; events that wait are still told
   */
  public Runnable events(Consumer<RaftEvent> hears) {
    return runtime.observer().events().follow(Objects.requireNonNull(hears, "hears"));
  }

  /**
   * Asks the file system, on the caller's thread.
   *
   * @return how many bytes more this node's disk takes; {@link Long#MAX_VALUE} if nobody knows
   */
  public long usableBytes() {
    return runtime.observer().usableBytes();
  }

  /**
   * The newest membership that this node knows to be committed. Any node answers, and may be
   * behind.
   *
   * @return with the index for {@link #at}
   */
  public CompletableFuture<Done> members() {
    StackSpaceProbe.require();
    CompletableFuture<Done> told = new CompletableFuture<>();
    runtime.status(
        core ->
            told.complete(new Done(core.committed().id().index(), core.committed().membership())));
    return told;
  }

  /**
   * Adds a voter: a node that {@linkplain GroupBuilder#join joins} becomes a learner, catches up,
   * and counts from then on (thesis §4.2.1). One that fails leaves a learner, which {@link
   * #removeLearner} removes.
   *
   * @param id of the node
   * @param address where its transport listens, {@code host:port}
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> add(NodeId id, String address) {
    return change(List.of(new MemberChange.AddVoter(id, address)));
  }

  /**
   * Adds a learner: it has all that the group has, and never counts.
   *
   * @param id of a node that {@linkplain GroupBuilder#join joins}
   * @param address where its transport listens, {@code host:port}
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> addLearner(NodeId id, String address) {
    return change(List.of(new MemberChange.AddLearner(id, address)));
  }

  /**
   * Makes a voter of a learner, once it has caught up.
   *
   * @param id of the learner
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> promote(NodeId id) {
    return change(List.of(new MemberChange.Promote(id)));
  }

  /**
   * Makes a learner of a voter. A leader that is demoted does it, and hands over.
   *
   * @param id of the voter
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> demote(NodeId id) {
    return change(List.of(new MemberChange.Demote(id)));
  }

  /**
   * Removes a voter; its directory never is a member again (identity 17). A leader that is removed
   * does it, and hands over.
   *
   * @param id of the voter
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> remove(NodeId id) {
    return change(List.of(new MemberChange.Remove(id)));
  }

  /**
   * Removes a learner, and needs nothing from it. Of an id that stands twice the voter stays.
   *
   * @param id of the learner
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> removeLearner(NodeId id) {
    return change(List.of(new MemberChange.RemoveLearner(id)));
  }

  /**
   * Puts a new directory in a member's place, in one step: at no time may fewer nodes fail than
   * before. With {@code id} equal to {@code old} it brings back a node whose directory was lost;
   * the old directory must not run then.
   *
   * @param old goes when the new one has caught up
   * @param id of a node that {@linkplain GroupBuilder#join joins}
   * @param address where its transport listens, {@code host:port}
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> replace(NodeId old, NodeId id, String address) {
    return change(List.of(new MemberChange.Replace(old, id, address)));
  }

  /**
   * Says where a member is found from now on.
   *
   * @param id of the member
   * @param address where its transport listens, {@code host:port}
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> move(NodeId id, String address) {
    return change(List.of(new MemberChange.Move(id, address)));
  }

  /**
   * Describes a member to the others; see {@link io.bowline.raft.model.Member}.
   *
   * @param id of the member
   * @param priority a leader yields to a voter with a higher one that has been well for ten
   *     election timeouts
   * @param attributes in place of those that it has
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> describe(
      NodeId id, int priority, List<String> attributes) {
    return change(List.of(new MemberChange.Describe(id, priority, attributes)));
  }

  /**
   * Changes the bounds of sessions and leases. Where a bound falls, the sessions that are over it
   * end at the index of the change: the least recently used ones, or those with the most bytes.
   *
   * @param settings in place of those in force; the levels in them are not looked at
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> set(GroupSettings settings) {
    return change(List.of(new MemberChange.Settings(settings)));
  }

  /**
   * Lets the library write what a newer format allows. All members and learners must run, and know
   * it. There is no way back.
   *
   * @param level not below the one in force
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> raiseFeatureLevel(int level) {
    return change(List.of(new MemberChange.RaiseFeatureLevel(level)));
  }

  /**
   * The same for the level of the application's own commands.
   *
   * @param level not below the one in force
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> raiseApplicationLevel(int level) {
    return change(List.of(new MemberChange.RaiseApplicationLevel(level)));
  }

  /**
   * Several wishes as one change of the configuration: all of them come into force, or none.
   *
   * @param changes in their order; at least one
   * @return what became of it
   */
  public CompletableFuture<MembershipOutcome> change(List<MemberChange> changes) {
    StackSpaceProbe.require();
    List<MemberChange> all = List.copyOf(changes);
    try {
      MemberChangeValidator.require(all, timeout, bytes);
    } catch (ConfigException e) {
      return CompletableFuture.completedFuture(
          new Refused(Reason.INVALID, String.valueOf(e.getMessage())));
    }
    CompletableFuture<MembershipOutcome> told = new CompletableFuture<>();
    runtime
        .adminRequests()
        .changeMembers(
            new AdminRequests.MembershipRequest(
                all, readIndex, force, timeout.toNanos(), bytes, progress),
            told::complete);
    return told;
  }

  /**
   * Makes that voter the leader (thesis §3.10). It is brought to the end of the log and told to
   * campaign; proposals wait meanwhile. It ends within an election timeout, whatever {@link
   * #within} says: done, or given up, and then this node serves on.
   *
   * @param to a voter
   * @return what became of it
   */
  public CompletableFuture<TransferOutcome> transfer(NodeId to) {
    return transferTo(Objects.requireNonNull(to, "to"));
  }

  /**
   * The same to the voter that is ready first; of several, to that of the highest priority.
   *
   * @return what became of it
   */
  public CompletableFuture<TransferOutcome> transfer() {
    return transferTo(null);
  }

  private CompletableFuture<TransferOutcome> transferTo(@Nullable NodeId to) {
    StackSpaceProbe.require();
    CompletableFuture<TransferOutcome> told = new CompletableFuture<>();
    runtime.adminRequests().transferLeadership(to, told::complete);
    return told;
  }

  /**
   * Takes a snapshot on this node, whichever its role, and writes it to a sink while the group
   * serves (docs/operations/recover.md). It holds what this node has applied; on the leader, all
   * that it has acknowledged before this call. Both must be done in the time of {@link #within}.
   *
   * @param sink is written and flushed on a thread of the host, and may block; it is not closed
   * @return what became of it
   */
  public CompletableFuture<BackupOutcome> backup(OutputStream sink) {
    StackSpaceProbe.require();
    CompletableFuture<BackupOutcome> told = new CompletableFuture<>();
    long nanos = Math.min(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.DAYS.toNanos(365));
    BackupJob.begin(runtime, Objects.requireNonNull(sink, "sink"), nanos, told::complete);
    return told;
  }

  /**
   * Ends the wish that waits at this leader, whoever has asked it, with {@link Reason#CANCELLED}.
   * One whose joint configuration or last entry is in the log cannot be ended, and goes on.
   */
  public void cancel() {
    StackSpaceProbe.require();
    runtime.adminRequests().cancelChange();
  }
}
