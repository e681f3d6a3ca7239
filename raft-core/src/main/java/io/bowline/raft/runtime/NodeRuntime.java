package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Input;
import io.bowline.raft.core.RaftCore;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.founding.Founder;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.NodeEvents.LeaderView;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.transport.DirectoryState;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One group's node: its stages wired together, its start, its stop, and its fail-stop. Wrong is
 * worse than down: a broken invariant, a failed write or a state machine that throws ends it, keeps
 * its files and says why.
 */
public final class NodeRuntime {
  private final GroupId group;
  private final NodeId self;
  final NodeSetup setup;
  private final RaftStorage storage;
  private final SharedParts shared;
  private final NodeStages stages;
  private final NodeLoop loop;
  private final Entrance entrance;
  private final NodeWorld world;
  private final NodeEnd end;

  /** When this node was opened. */
  private final @Nullable SnapshotMeta committed;

  private final GreetingStage greeting;
  private final MemberDesk members;
  private final LeaderDesk leadership;
  final Farewell farewell;
  private final Retirement retirement;
  private final DirectoryState own;
  private final GreetingStageListener founding;

  /** Null until the founding is complete. Kept, for it is a hash, and every call asks for it. */
  private volatile @Nullable FoundingId foundingId;

  /**
   * Wires a node; {@link #start} sets it going.
   *
   * @throws StorageException if the state machine holds a state that is not this log's, the
   *     snapshots cannot be looked at, or either is of a level that this node has not
   */
  public NodeRuntime(NodeSetup setup) throws StorageException {
    this.setup = setup;
    this.group = setup.group();
    this.self = setup.core().self();
    this.storage = setup.storage();
    this.world = setup.world();
    this.shared = new SharedParts(setup);
    this.stages = new NodeStages(this, setup, shared);
    this.loop = stages.loop;
    this.members = new MemberDesk(loop, world);
    this.leadership = new LeaderDesk(loop, shared.reports, world);
    this.farewell = new Farewell(stages, shared, setup, this::closeNow);
    this.retirement = new Retirement(stages, shared, world, setup.core().electionTimeoutNanos());
    this.end = new NodeEnd(shared.metrics::close);
    this.entrance = new Entrance(shared.mailbox, loop, shared.reports, this::closed);
    Founder founder = setup.founder();
    this.own = founder.state();
    this.founding = new GreetingStageListener(this, shared, founder.status());
    this.committed = stages.state.committed(storage);
    this.greeting =
        new GreetingStage(group, self, storage, world, founder, shared.peers::counts, founding);
    world.foreign().onFatal(this::outOfMemory);
  }

  private void outOfMemory(Throwable cause) {
    halt("memory has run out (" + cause + "): give the process more and restart it", cause);
  }

  NodeLoop loop() {
    return loop;
  }

  HealthWatch health() {
    return stages.health;
  }

  /** Where operators' wishes about the members wait. */
  public MemberDesk members() {
    return members;
  }

  /** Where transfers wait, and hints about the leader go. */
  public LeaderDesk leadership() {
    return leadership;
  }

  /** Where clients hear of the members. */
  public ClientNews news() {
    return shared.news;
  }

  /** Where traced proposals are told of. */
  public Traces traces() {
    return shared.traces;
  }

  /** What an operator reads beside the core's picture. */
  public Vitals vitals() {
    return shared.vitals;
  }

  /** Where refusals are counted. */
  public Refusals refusals() {
    return shared.refusals;
  }

  /** Raft stage: another membership is in force, and may name who waits to be added. */
  void greetNewMembers() {
    greeting.membershipChanged();
  }

  /** That membership is the newest one that is known to be committed. Any thread. */
  void committed(long index, Membership membership) {
    greeting.committed(membership);
    shared.news.committed(Objects.requireNonNull(foundingId()), index, membership);
    membership.removedAt(own.incarnation()).ifPresent(this::removed);
  }

  /** The membership at that index has removed this directory. Any thread. */
  void removed(long index) {
    loop.task(
        () -> {
          if (!isEnded()) {
            retirement.removed(index);
          }
        });
  }

  /** The index that removed this directory, if it has heard of one. Any thread. */
  public OptionalLong removedAt() {
    return retirement.index();
  }

  /** What was last amiss in the handshake with that node; null if nothing. Any thread. */
  public @Nullable String complaint(NodeId peer) {
    return greeting.complaint(peer);
  }

  boolean isEnded() {
    return end.hasBegun();
  }

  NodeReports reports() {
    return shared.reports;
  }

  /** Gets to know the peers; as soon as the group is founded the core takes its first step. */
  public void start() {
    shared.reports.opened();
    Founding stored = storage.identity().founding();
    Membership record = stored.record();
    if (stored.isComplete() && record != null) {
      begin(record);
    } else {
      shared.peers.tell(shared.peers.membership());
    }
    setup.transport().openGroup(group);
    greeting.start();
  }

  /** No ballot and no log write is issued before this (identity 6). */
  void begin(Membership record) {
    RaftCore core =
        new RaftCore(
            setup.core(), storage.ballot(), storage.log(), record, committed, world.random("core"));
    shared.peers.tell(core.status().effective());

    shared.reports.started(core.status(), storage);
    setup.events().membershipChanged(membership());
    foundingId = storage.identity().founding().id();
    shared.memberReads.founded(Objects.requireNonNull(foundingId));
    stages.apply.begin(record);
    stages.runner.begins(core.status().commitIndex());
    MembershipAt settled = core.status().committed();
    committed(settled.id().index(), settled.membership());
    PeerFigures figures = new PeerFigures(shared.metrics, storage::bytesFrom);
    loop.task(() -> loop.begin(new RunningCore(core, stages.runner, figures, this::lastApplied)));
    loop.post(GreetingStageListener.toCore(self, own));
    if (setup.core().mayRest()) {
      loop.post(new Input.Lot(group.value().hashCode()));
    }
  }

  /** How far the founding of the group is here. Any thread. */
  public FoundingStatus founding() {
    return founding.status();
  }

  /** By which founding this node serves; null while it is not complete here. Any thread. */
  public @Nullable FoundingId foundingId() {
    return foundingId;
  }

  /** Where the transport tells of handshakes, on its threads. */
  public Handshakes handshakes() {
    return greeting;
  }

  /**
   * Hands proposals to the raft stage; null, or why none of them was taken. Any thread.
   *
   * @param lent whether the raft stage may borrow the calling thread for a turn
   */
  public @Nullable Refusal propose(List<? extends Proposal> proposals, boolean lent) {
    return entrance.propose(proposals, lent);
  }

  /**
   * Hands reads and watches to the raft stage; null, or why none was taken. Any thread.
   *
   * @param lent whether the raft stage may borrow the calling thread for a turn
   */
  public @Nullable Refusal read(List<? extends Query> queries, boolean lent) {
    return entrance.read(queries, lent);
  }

  /** Why no call is taken; null if calls are. */
  private @Nullable Refusal closed() {
    if (end.hasBegun()) {
      return closedRefusal();
    }
    Refusal removed = retirement.refusal();
    return foundingId != null || removed != null
        ? removed
        : new Refusal.NotFounded(founding().text());
  }

  private Refusal closedRefusal() {
    return end.refusal(self, group, world.nanoTime());
  }

  /** A peer's message. Any thread. */
  public void received(Message message, Incarnation sender) {
    if (foundingId != null
        && !end.hasBegun()
        && shared.mailbox.offer(new Mailbox.Received(message, sender))) {
      loop.wakeBorrowing();
    }
  }

  /** Role, term, leader and where it listens. Any thread. */
  public LeaderView view() {
    LeaderView now = shared.reports.view();
    return end.hasBegun() ? new LeaderView(NodeRole.FOLLOWER, now.term(), null, null) : now;
  }

  /** Takes a snapshot now; the receiver hears on the callback executor what became of it. */
  public void snapshot(Consumer<SnapshotOutcome> receiver) {
    stages.apply.askSnapshot(outcome -> callbacks().execute(() -> receiver.accept(outcome)));
  }

  /** What is done with snapshots. Any thread. */
  public SnapshotBoard snapshots() {
    return shared.snapshots;
  }

  /** What the log takes on the disk. Any thread. */
  public long logBytes() {
    return storage.logBytes();
  }

  /** What the entries from that index on take on the disk, roughly. Any thread. */
  public long logBytesFrom(long index) {
    return storage.bytesFrom(index);
  }

  /** The membership in force. Any thread. */
  public Membership membership() {
    return shared.peers.membership();
  }

  /** The group's, as far as the log is applied here. Any thread. */
  public int applicationLevel() {
    return shared.levels.application();
  }

  /** The last index whose effect is in the state machine. Any thread. */
  public long lastApplied() {
    return stages.apply.lastApplied();
  }

  /** A picture of the core, on the callback executor; of a node that has ended the last one. */
  public void status(Consumer<CoreStatus> receiver) {
    loop.picture(picture -> callbacks().execute(() -> receiver.accept(picture)));
  }

  /** Why the node stopped for good; null if it did not. */
  public @Nullable String haltedBecause() {
    return end.haltedBecause();
  }

  /** Where the embedder's code is called. */
  public Executor callbacks() {
    return world.executor(NodeEnvironment.Stage.CALLBACK);
  }

  private void closeNow() {
    end("the node was closed before it was seen committed or overwritten", null, null);
  }

  /**
   * Ends in order: a leader hands over, for so long at most; what waits is written, the files are
   * closed. Idempotent, also after a halt.
   *
   * @return completes, on a stage of ours, when the log is closed and the state machine left
   */
  public CompletableFuture<@Nullable Void> close(long handOverNanos) {
    farewell.begin(handOverNanos);
    return end.closed();
  }

  /** Completes, on the log stage, when no write can be issued any more and the lock is released. */
  public CompletableFuture<@Nullable Void> released() {
    return end.released();
  }

  /** What keeps the node from being closed; null once nothing does. */
  public @Nullable String unclosed() {
    return end.unclosed(stages.writer.isWriting());
  }

  /** Whether nothing of it runs, waits or will: what a node that was closed must become. */
  public boolean isStill() {
    return loop.isStill()
        && greeting.isStill()
        && stages.writer.isStill()
        && stages.apply.isStill()
        && stages.apply.writesNoSnapshot()
        && world.underWay() == 0;
  }

  /** Code that is not ours threw on a thread that is not ours: memory that has run out ends it. */
  public void threw(String seam, Throwable cause) {
    world.foreign().threw(seam, cause);
  }

  /** Ends at once: nothing is acknowledged, voted or told any more; the files stay as they are. */
  void halt(String reason, @Nullable Throwable cause) {
    end("the node halted: " + reason, reason, cause);
  }

  /** Once, whoever is first; a halted node may be closed, which changes nothing more. */
  private void end(String unknown, @Nullable String halted, @Nullable Throwable cause) {
    if (end.begin(halted, world.nanoTime())) {
      loop.end(() -> endOnRaftStage(unknown, halted, cause));
    }
  }

  /** Each step whatever becomes of the one before: the log is closed in any case. */
  private void endOnRaftStage(String unknown, @Nullable String halted, @Nullable Throwable cause) {
    try {
      greeting.stop();
      shared.snapshotPace.end();
      shared.snapshots.stop();
      members.stop(unknown);
      leadership.stop(unknown);
      farewell.stop();
      retirement.stop();
      loop.stop(closedRefusal(), unknown);
    } finally {
      stages.apply.stop();
      stages.apply.retire(end::applyLeft);
      stages.writer.close(end::logReleased);
    }
    world.foreign().call("the transport", () -> setup.transport().closeGroup(group));
    shared.reports.ended(halted, cause, lastApplied());
    stages.health.end();
    if (halted != null) {
      setup.events().halted(halted, cause);
    }
  }
}
