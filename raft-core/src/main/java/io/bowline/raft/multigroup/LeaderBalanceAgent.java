package io.bowline.raft.multigroup;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Runs leader balancing on one host (protocol 38). Every two seconds it announces that the host is
 * alive and reports the groups that it leads. It transfers leadership when instructed, and issues
 * those instructions while this host is the coordinator. Thread-safe.
 */
public final class LeaderBalanceAgent {
  private static final GuardedLogger LOG = GuardedLogger.of(LeaderBalanceAgent.class);

  /** The delay between consecutive transfers. */
  private static final long PAUSE_NANOS = 100_000_000L;

  /** The groups of this host. */
  public interface Groups {
    /** Returns the other hosts that share a group with this one. */
    Set<NodeId> hosts();

    /**
     * Asynchronously reports the groups that this host leads. The receiver may run on any thread.
     */
    void report(Consumer<List<LeaderReport>> receiver);

    /**
     * Transfers leadership if this host is still the leader in the given term. The receiver gets
     * the new leader's term, or 0 if none was observed.
     */
    void handOver(HostMessage.Move move, LongConsumer receiver);
  }

  private final NodeId self;
  private final NodeEnvironment environment;
  private final HostMessageSender line;
  private final Groups groups;
  private final BalanceCoordinator decider;
  private Set<NodeId> hosts = Set.of();
  private Runnable cancelTick = () -> {};
  private Runnable cancelMove = () -> {};
  private boolean stopped;

  /** Creates the agent and schedules its first report. */
  public LeaderBalanceAgent(
      NodeId self, NodeEnvironment environment, HostMessageSender line, Groups groups) {
    this.self = self;
    this.environment = environment;
    this.line = line;
    this.groups = groups;
    this.decider = new BalanceCoordinator(self, environment.nanoTime());
    tickLater();
  }

  private synchronized void tickLater() {
    if (!stopped) {
      cancelTick =
          environment.schedule(
              environment.nanoTime() + BalanceCoordinator.PERIOD_NANOS,
              () -> groups.report(this::report));
    }
  }

  private void report(List<LeaderReport> led) {
    tickLater();
    Set<NodeId> all = new TreeSet<>(groups.hosts());
    all.add(self);
    NodeId decides;
    synchronized (this) {
      hosts = all;
      decides = decider.tick(environment.nanoTime());
    }
    for (NodeId host : all) {
      if (!host.equals(decides)) {
        line.tell(host, new HostMessage.Leads(false, List.of()));
      }
    }
    // stay within the host message size limit
    for (int from = 0; from <= led.size(); from += 1_000) {
      line.tell(
          decides,
          new HostMessage.Leads(true, led.subList(from, Math.min(led.size(), from + 1_000))));
    }
    decide();
  }

  private void decide() {
    Optional<HostMessage.Move> move;
    synchronized (this) {
      move = stopped ? Optional.empty() : decider.next(environment.nanoTime());
    }
    move.ifPresent(this::tellAll);
  }

  private void tellAll(HostMessage word) {
    Set<NodeId> all;
    synchronized (this) {
      all = hosts;
    }
    all.forEach(host -> line.tell(host, word));
  }

  /** Handles a balancing message. Ignores other hosts that share no group with this one. */
  public void told(NodeId from, HostMessage word) {
    if (note(from, word) && word instanceof HostMessage.Move move) {
      LOG.about(self, move.group())
          .info("transferring leadership to balance leaders", "to", move.to(), "decidedBy", from);
      groups.handOver(move, term -> tellAll(new HostMessage.Moved(move, term)));
    }
  }

  /** Updates the balancing state and returns whether this host must transfer leadership. */
  private synchronized boolean note(NodeId from, HostMessage word) {
    long now = environment.nanoTime();
    if (stopped || !hosts.contains(from)) {
      return false;
    } else if (word instanceof HostMessage.Leads leads) {
      decider.heard(from, leads, now);
    } else if (word instanceof HostMessage.Move move && decider.decides(from)) {
      decider.begins(move, now);
      return move.from().equals(self);
    } else if (word instanceof HostMessage.Moved moved
        && decider.ended(moved, now)
        && decider.decides(self)) {
      cancelMove.run();
      cancelMove = environment.schedule(now + PAUSE_NANOS, this::decide);
    }
    return false;
  }

  /** Stops balancing when the host closes. */
  public synchronized void stop() {
    stopped = true;
    cancelTick.run();
    cancelMove.run();
  }
}
