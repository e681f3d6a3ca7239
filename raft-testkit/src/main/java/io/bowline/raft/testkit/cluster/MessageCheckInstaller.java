package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.checks.LeaderStepDownChecks;
import io.bowline.raft.testkit.checks.MessageRateChecks;
import io.bowline.raft.testkit.checks.ProtocolChecks;
import io.bowline.raft.testkit.checks.ReadChecks;
import io.bowline.raft.testkit.checks.RetransmitBudget;
import io.bowline.raft.testkit.checks.SendWindowChecks;
import io.bowline.raft.testkit.checks.SentBufferChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Simulation;

/** Registers the checks that observe the main group's network messages. */
final class MessageCheckInstaller {
  private MessageCheckInstaller() {}

  static void add(
      Cluster cluster, LeaderStepDownChecks stepDownChecks, ConfiguredNodeLimits[] bounds) {
    Simulation simulation = cluster.simulation();
    SimulatedNetwork network = cluster.network();
    ProtocolChecks protocol = cluster.protocol();
    network.observe(cluster.wire());
    network.observe(protocol);
    network.observe(new SendWindowChecks(simulation, bounds));
    network.observe(new RetransmitBudget(simulation, bounds));
    network.observe(
        new MessageRateChecks(simulation, bounds)
            .withAlignedHeartbeats(cluster.hosts().quiesces()));
    network.observe(stepDownChecks);
    ReadChecks reads = new ReadChecks(simulation, protocol, stepDownChecks, bounds.length);
    network.observe(reads);
    cluster.service().setReadChecks(reads);
    network.observe(protocol.applied());
    cluster.history().watches().setAppliedIndexTracker(protocol.applied());
    if (SentBufferChecks.isEnabledIn(simulation)) {
      network.observe(new SentBufferChecks(simulation));
    }
    network.observers().setReplicaLookup(protocol.bootstrap()::replica);
  }
}
