package io.bowline.raft.runtime;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.transport.Transport;

/**
 * The parts that several stages of one node use: the queue before the raft stage, the calls that
 * wait, the newest entries in memory, reports and counters.
 */
final class SharedParts {
  /** The newest membership that is known before the log is read. */
  final Membership initial;

  final NodeMetrics metrics;
  final Levels levels;
  final TailCache tail;
  final Admission admission;
  final Mailbox mailbox;
  final PeerAddresses peers;
  final NodeReports reports;
  final Traces traces;
  final AppendTimes appendTimes;
  final ApplyWatch applyWatch;
  final Vitals vitals;
  final Refusals refusals;
  final ClientNews news;
  final boolean beatsRarely;
  final PendingProposals pending = new PendingProposals();
  final PendingReads reads = new PendingReads();

  /** The raft stage's: the apply stage has its own. */
  final Outcomes outcomes;

  final MemberReads memberReads;
  final HeldProposals held = new HeldProposals();
  final SnapshotThrottle snapshotPace;
  final SnapshotBoard snapshots;

  SharedParts(NodeSetup setup) {
    GroupId group = setup.group();
    NodeId self = setup.core().self();
    RuntimeConfig config = setup.config();
    Transport transport = setup.transport();
    NodeWorld world = setup.world();
    Foreign foreign = world.foreign();
    this.initial = initial(setup.storage().identity());
    this.metrics = new GuardedMetrics(setup.metrics(), foreign);
    this.levels = new Levels(setup.applicationLevel());
    this.tail = new TailCache(config.tailCacheBytes());
    if (setup.sharing() != null) {
      tail.borrowsFrom(setup.sharing().caches());
    }
    this.admission = new Admission(config, world::nanoTime);
    this.mailbox = new Mailbox(config, admission, tail::undurableBytes);
    this.peers = new PeerAddresses(group, self, transport, foreign, initial, setup.hints());
    this.vitals = new Vitals(setup);
    this.refusals = new Refusals(vitals.events(), world::nanoTime);
    this.reports = new NodeReports(setup, metrics, vitals);
    this.traces = new Traces(setup);
    this.appendTimes = new AppendTimes(metrics, vitals, world::nanoTime, setup.tracer() != null);
    this.applyWatch = new ApplyWatch(metrics, world, setup.tracer() != null);
    this.beatsRarely = setup.core().beatsRarely();
    this.news = new ClientNews(group, foreign);
    this.outcomes = new Outcomes(admission);
    this.memberReads = new MemberReads(reads, outcomes);
    this.snapshotPace = new SnapshotThrottle(world, config.snapshotBytesPerSecond());
    this.snapshots = new SnapshotBoard(world, setup.events(), vitals.events()::tell);
  }

  /** The founding's, or the list that a founder was given. */
  private static Membership initial(Identity identity) {
    Membership record = identity.founding().record();
    return identity.founding().isComplete() && record != null ? record : identity.list();
  }
}
