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
 * A host's part in spreading the leaders (protocol 38): every two seconds it says that it lives and
 * what it leads, hands over when it is told to, and tells others to if it decides. Safe from any
 * thread.
 */
public final class LeaderBalanceAgent {
  private static final GuardedLogger LOG = GuardedLogger.of(LeaderBalanceAgent.class);

  /** Between two moves. */
  private static final long PAUSE_NANOS = 100_000_000L;

  /** The groups of this host. */
  public interface Groups {
    /** The other members of all of them. */
    Set<NodeId> hosts();

    /** Tells those that this host leads; soon, on any thread. */
    void report(Consumer<List<LeaderReport>> receiver);

    /** If this host still leads that term; the receiver hears the successor's term, or 0. */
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

  /** It begins at once. */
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
    for (int from = 0; from <= led.size(); from += 1_000) { // so many fit into a word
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

  /** A word of a host with which this one shares a group, or its own; others are not heard. */
  public void told(NodeId from, HostMessage word) {
    if (note(from, word) && word instanceof HostMessage.Move move) {
      LOG.about(self, move.group())
          .info("the balancer moves the leadership", "to", move.to(), "decidedBy", from);
      groups.handOver(move, term -> tellAll(new HostMessage.Moved(move, term)));
    }
  }

  /** Whether this host has to hand over. */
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

  /** The host closes. */
  public synchronized void stop() {
    stopped = true;
    cancelTick.run();
    cancelMove.run();
  }
}
