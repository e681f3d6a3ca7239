package io.bowline.raft.host.rebuild;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageSender;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.storage.common.LostReplica;
import io.bowline.raft.transport.Transport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A host's endpoint for replacing lost replicas. It runs this host's [MembershipPoll]s, and passes
/// the requests of other hosts to the [ReplacementResponder]. Thread-safe.
public final class ReplacementService {
  private static final GuardedLogger LOG = GuardedLogger.of(ReplacementService.class);
  private static final long CONNECTION_NANOS = 30_000_000_000L;
  private static final long TICK_NANOS = 100_000_000L;
  private static final long ANNOUNCE_INTERVAL_NANOS = 1_000_000_000L;

  /// The knowledge of autopilot that peers need to find their lost replicas. Thread-safe.
  public interface Placement {
    boolean isPlaced(GroupId group);

    /// Whether this host may store groups that it has not opened yet.
    boolean isOpeningGroups();

    /// Reports the end of a rebuild: each of these groups has removed this host's lost replica.
    void onRebuilt(Set<GroupId> groups);

    /// Whether the group was passed to [#onRebuilt], and its replica may not be open yet.
    boolean awaitsSuccessor(GroupId group);
  }

  private final NodeId self;
  private final NodeEnvironment environment;
  private final Transport transport;
  private final HostMessageSender sender;
  private final OpenGroups openGroups;
  private final ReplacementResponder responder;
  private final Map<Long, MembershipPoll> polls = new ConcurrentSkipListMap<>();

  /// Starts at a random value, so that a report to an earlier process matches no poll.
  private long lastPollId; // guarded by this

  private final AtomicBoolean connectingBack = new AtomicBoolean();
  private volatile boolean stopped;
  private volatile Runnable cancelAnnouncement = () -> {};

  public ReplacementService(
      NodeId self,
      NodeEnvironment environment,
      Transport transport,
      HostMessageSender sender,
      OpenGroups openGroups) {
    this.self = self;
    this.environment = environment;
    this.transport = transport;
    this.sender = sender;
    this.openGroups = openGroups;
    this.responder = new ReplacementResponder(environment, sender, openGroups);
    this.lastPollId = environment.random("membership polls").nextLong();
  }

  /// Sends this host's address to its peers, now and then once a second. A peer whose files are
  /// corrupt may have no other way to learn whom to ask.
  public void startAnnouncing() {
    Map<NodeId, String> knownAs = new TreeMap<>();
    for (OpenGroups.Replica replica : openGroups.replicas()) {
      Membership membership = replica.runtime().membership();
      Member own = membership.member(self);
      if (own != null) {
        membership.members().forEach(member -> knownAs.putIfAbsent(member.id(), own.address()));
      }
    }
    knownAs.remove(self);
    knownAs.forEach((peer, address) -> sender.send(peer, new HostMessage.HostAddress(address)));
    cancelAnnouncement = after(ANNOUNCE_INTERVAL_NANOS, this::startAnnouncing);
  }

  /// Starts asking the leaders to confirm their quorums, for a [RebuildDecision].
  ///
  /// @param onlyGroup the group to ask about, or null for all groups
  /// @param isAbandoned stops the poll once it returns true
  public MembershipPoll askLeaders(@Nullable GroupId onlyGroup, BooleanSupplier isAbandoned) {
    MembershipPoll poll = newPoll(onlyGroup, true);
    start(
        poll,
        () -> {
          if (isAbandoned.getAsBoolean()) {
            poll.stop();
          }
        });
    return poll;
  }

  /// Starts replacing lost replicas.
  ///
  /// @param known the lost replicas, or null to learn them from the peers
  /// @param progress called on a background thread; must not block or throw
  public ReplicaReplacer replace(
      @Nullable List<LostReplica> known,
      Predicate<GroupId> selection,
      Map<NodeId, String> peers,
      ReplicaReplacer.LocalReplicas local,
      long timeoutNanos,
      Consumer<HostReplacement> progress) {
    MembershipPoll poll =
        newPoll(known != null && known.size() == 1 ? known.getFirst().group() : null, false);
    peers.forEach(poll::addPeer);
    ReplicaReplacer replacer =
        new ReplicaReplacer(
            self, environment, poll, openGroups, local, known, selection, timeoutNanos, progress);
    start(poll, replacer::tick);
    return replacer;
  }

  public void setPlacement(Placement placement) {
    responder.placement = placement;
  }

  /// Returns null if the host runs without autopilot.
  @Nullable Placement placement() {
    return responder.placement;
  }

  /// Sends this host's address to a peer that may have lost it.
  public void announceTo(NodeId peer, GroupId group) {
    OpenGroups.Replica replica = openGroups.replica(group);
    Member own = replica == null ? null : replica.runtime().membership().member(self);
    sender.send(
        peer, new HostMessage.HostAddress(own == null ? transport.address() : own.address()));
  }

  /// Dials the hosts that announce themselves in the next 30 s, so that this host can answer them.
  public void connectBack(GroupId group) {
    if (connectingBack.compareAndSet(false, true)) {
      long start = environment.nanoTime();
      askLeaders(group, () -> environment.nanoTime() - start > CONNECTION_NANOS)
          .whenStopped(() -> connectingBack.set(false));
    }
  }

  private synchronized MembershipPoll newPoll(@Nullable GroupId onlyGroup, boolean confirmQuorum) {
    return new MembershipPoll(
        ++lastPollId, self, environment, transport, sender, onlyGroup, confirmQuorum);
  }

  private void start(MembershipPoll poll, Runnable onTick) {
    polls.put(poll.id(), poll);
    if (stopped) {
      poll.stop();
    }
    after(0, () -> tick(poll, onTick));
  }

  private void tick(MembershipPoll poll, Runnable onTick) {
    if (poll.isStopped()) {
      polls.remove(poll.id());
      poll.disconnect();
      return;
    }
    poll.tick();
    Throwable failure = UserCodeGuard.attempt(onTick);
    if (failure != null) {
      LOG.withContext(self, null)
          .error(
              failure, "an unexpected error stopped the replacement of this host's lost replicas");
      poll.stop();
    }
    after(TICK_NANOS, () -> tick(poll, onTick));
  }

  /// Schedules a background task, and returns the action that cancels it.
  private Runnable after(long delayNanos, Runnable task) {
    return stopped
        ? () -> {}
        : environment.schedule(
            environment.nanoTime() + delayNanos,
            () -> environment.retryingExecutor(NodeEnvironment.Stage.BACKGROUND).execute(task));
  }

  public void onMessage(NodeId from, HostMessage.Replacement message) {
    switch (message) {
      case HostMessage.HostAddress announced ->
          polls.values().forEach(poll -> poll.addPeer(from, announced.address()));
      case HostMessage.MembershipQuery query -> responder.onQuery(from, query);
      case HostMessage.ReplaceReplica request -> responder.onReplace(from, request);
      case HostMessage.MembershipReport report -> {
        MembershipPoll poll = polls.get(report.nonce().bootId());
        if (poll != null) {
          poll.onReport(from, report);
        }
      }
    }
  }

  public boolean isStopped() {
    return stopped;
  }

  public void stop() {
    stopped = true;
    cancelAnnouncement.run();
    polls.values().forEach(MembershipPoll::stop);
  }
}
