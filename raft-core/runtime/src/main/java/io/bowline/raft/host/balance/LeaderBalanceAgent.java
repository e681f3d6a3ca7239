package io.bowline.raft.host.balance;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageSender;
import io.bowline.raft.host.common.LeaderReport;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Runs leader balancing on one host (protocol.md rule 38). Every two seconds it announces that the
/// host is alive and reports the groups that it leads. It transfers leadership when instructed, and
/// issues those instructions while this host is the coordinator. Thread-safe.
public final class LeaderBalanceAgent {
  private static final GuardedLogger LOG = GuardedLogger.of(LeaderBalanceAgent.class);

  /// The delay between consecutive transfers.
  private static final long PAUSE_NANOS = 100_000_000L;

  /// Gives the leader balancer access to the Raft groups that run on this host.
  public interface Groups {
    /// Returns the other hosts that share a group with this one.
    Set<NodeId> hosts();

    /// Asynchronously reports the groups that this host leads. The receiver may run on any thread.
    void report(Consumer<List<LeaderReport>> receiver);

    /// Transfers leadership if this host is still the leader in the given term. The receiver gets
    /// the new leader's term, or 0 if none was observed.
    void transferLeadership(HostMessage.StartTransfer move, LongConsumer receiver);
  }

  private final NodeId self;
  private final NodeEnvironment environment;
  private final HostMessageSender sender;
  private final Groups groups;
  private final BalanceCoordinator coordinator;
  private Set<NodeId> hosts = Set.of();
  private Runnable cancelTick = () -> {};
  private Runnable cancelMove = () -> {};
  private boolean stopped;

  /// Creates the agent and schedules the first of its periodic reports to the other hosts.
  public LeaderBalanceAgent(
      NodeId self, NodeEnvironment environment, HostMessageSender sender, Groups groups) {
    this.self = self;
    this.environment = environment;
    this.sender = sender;
    this.groups = groups;
    this.coordinator = new BalanceCoordinator(self, environment.nanoTime());
    scheduleReport();
  }

  private synchronized void scheduleReport() {
    if (!stopped) {
      cancelTick =
          environment.schedule(
              environment.nanoTime() + BalanceCoordinator.PERIOD_NANOS,
              () -> groups.report(this::report));
    }
  }

  private void report(List<LeaderReport> reports) {
    scheduleReport();
    Set<NodeId> all = new TreeSet<>(groups.hosts());
    all.add(self);
    NodeId coordinatorId;
    synchronized (this) {
      hosts = all;
      coordinatorId = coordinator.tick(environment.nanoTime());
    }
    for (NodeId host : all) {
      if (!host.equals(coordinatorId)) {
        sender.send(host, new HostMessage.LeadershipReport(false, List.of()));
      }
    }
    // Send at most 1,000 group reports per message, to stay within the transport's message size
    // limit.
    for (int from = 0; from <= reports.size(); from += 1_000) {
      sender.send(
          coordinatorId,
          new HostMessage.LeadershipReport(
              true, reports.subList(from, Math.min(reports.size(), from + 1_000))));
    }
    startNextTransfer();
  }

  private void startNextTransfer() {
    Optional<HostMessage.StartTransfer> move;
    synchronized (this) {
      move = stopped ? Optional.empty() : coordinator.next(environment.nanoTime());
    }
    move.ifPresent(this::broadcast);
  }

  private void broadcast(HostMessage message) {
    Set<NodeId> all;
    synchronized (this) {
      all = hosts;
    }
    all.forEach(host -> sender.send(host, message));
  }

  /// Handles a balancing message. Ignores other hosts that share no group with this one.
  public void onMessage(NodeId from, HostMessage message) {
    if (updateState(from, message) && message instanceof HostMessage.StartTransfer move) {
      LOG.withContext(self, move.group())
          .info("transferring leadership to balance leaders", "to", move.to(), "decidedBy", from);
      groups.transferLeadership(
          move, term -> broadcast(new HostMessage.TransferFinished(move, term)));
    }
  }

  /// Updates the balancing state and returns whether this host must transfer leadership.
  private synchronized boolean updateState(NodeId from, HostMessage message) {
    long now = environment.nanoTime();
    if (stopped || !hosts.contains(from)) {
      return false;
    } else if (message instanceof HostMessage.LeadershipReport leads) {
      coordinator.onReport(from, leads, now);
    } else if (message instanceof HostMessage.StartTransfer move
        && coordinator.isCoordinator(from)) {
      coordinator.onTransferStarted(move, now);
      return move.from().equals(self);
    } else if (message instanceof HostMessage.TransferFinished moved
        && coordinator.onTransferFinished(moved, now)
        && coordinator.isCoordinator(self)) {
      cancelMove.run();
      cancelMove = environment.schedule(now + PAUSE_NANOS, this::startNextTransfer);
    }
    return false;
  }

  /// Stops balancing when the host closes.
  public synchronized void stop() {
    stopped = true;
    cancelTick.run();
    cancelMove.run();
  }
}
