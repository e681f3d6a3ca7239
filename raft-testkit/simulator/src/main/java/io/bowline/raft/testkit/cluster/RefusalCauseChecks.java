package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.calls.FaultFreeCallListener;
import io.bowline.raft.testkit.checks.calls.ReadModeGenerator;
import io.bowline.raft.testkit.checks.calls.StarvationChecks;
import io.bowline.raft.testkit.cluster.settings.ClientSettings;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Decides, throughout a run, whether a failed call has a legitimate cause: a leader change, a
/// network fault, a paused caller or overload. Unexplained failures go to [StarvationChecks].
public final class RefusalCauseChecks implements FaultFreeCallListener {
  /// If the network loses more than this fraction of messages, failed calls are excused, because
  /// many in a row can fail by chance.
  private static final double MAX_LOSS = 0.1;

  /// A round trip rarely exceeds this multiple of the mean network delay.
  private static final int ROUND_TRIP_FACTOR = 12;

  private final Cluster cluster;
  private final Simulation simulation;
  private final ClusterSettings settings;
  private final StarvationChecks refusals;
  private final int callers;
  private long term;
  private int leader = -1;

  /// Attaches this check alone to a cluster that has not started yet.
  public static void install(Cluster cluster, ClusterSettings settings) {
    RefusalCauseChecks checks = new RefusalCauseChecks(cluster, settings);
    cluster.history().observe(checks);
    cluster
        .network()
        .observe(
            new SimulatedNetwork.Observer() {
              @Override
              public void sent(int from, int to, Message message) {}

              @Override
              public void overloaded(int client, Refusal.Overloaded over) {
                checks.overloaded(client);
              }
            });
  }

  public RefusalCauseChecks(Cluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.settings = settings;
    int nodes = settings.nodes().size();
    this.callers = nodes + settings.clients().size();
    long[] attempts = new long[callers];
    Arrays.fill(attempts, NodeSettings.PROPOSAL_TIMEOUT.toNanos());
    for (int slot = nodes; slot < callers; slot++) {
      attempts[slot] = client(slot).attemptNanos();
    }
    this.refusals = new StarvationChecks(simulation, attempts);
  }

  private ClientSettings client(int slot) {
    return settings.clients().get(slot - settings.nodes().size());
  }

  /// Records that a caller is backing off after an overload refusal.
  public void overloaded(int slot) {
    refusals.excuseByFault(slot);
  }

  @Override
  public @Nullable TrackedCall onCallStarted(Kind kind, int slot) {
    return null; // Only the outcome matters.
  }

  @Override
  public void ended(int slot, boolean query, long startedAt, Outcome<?> outcome) {
    sampleFaults();
    if (outcome instanceof Outcome.Committed) {
      refusals.served(slot, query, startedAt);
    } else if (outcome instanceof Outcome.NotCommitted<?> not
        && (not.refusal() instanceof Refusal.Overloaded
            || ReadModeGenerator.hasNoLeases(not.refusal()))) {
      refusals.excuseByFault(slot);
    } else {
      refusals.refused(slot, query, startedAt);
    }
  }

  /// Records which faults are active now. This runs when calls complete, which is often enough to
  /// notice every lasting fault.
  private void sampleFaults() {
    int leads = cluster.leaderSlot();
    long newest = simulation.marks().newestTerm;
    boolean isSame = leads >= 0 && leads == leader && newest == term;
    leader = leads;
    term = newest;
    boolean clusterDisrupted =
        !isSame
            || cluster.network().rates().loss > MAX_LOSS
            || cluster.node(leads).userCode().misbehaves()
            // A stopped clock on the leader also explains why only some calls fail: it never
            // resends a lost heartbeat that a read waits for, but still serves reads from its
            // lease.
            || cluster.node(leads).clock().standsUntil() > simulation.now();
    for (int slot = 0; slot < callers; slot++) {
      if (clusterDisrupted || isCallerDisrupted(slot)) {
        refusals.excuseByFault(slot);
      }
    }
  }

  /// Returns whether there is a legitimate reason for this caller's calls to fail. There always is
  /// if it calls a follower's local API.
  private boolean isCallerDisrupted(int slot) {
    if (slot < settings.nodes().size()) {
      return slot != leader;
    }
    SimulatedNetwork network = cluster.network();
    NetworkSettings delays = network.settings();
    long answer = ROUND_TRIP_FACTOR * (delays.minDelayNanos() + delays.meanDelayNanos());
    ProcessLifetime life = cluster.clients().get(slot - settings.nodes().size()).life();
    return client(slot).attemptNanos() < answer
        || life == null
        || life.pausedUntil() > simulation.now()
        || !network.isHealthy(slot, leader)
        || !network.isHealthy(leader, slot);
  }
}
