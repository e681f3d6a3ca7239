package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.checks.calls.ReadChecks;
import io.bowline.raft.testkit.checks.leader.LeaderStepDownChecks;
import io.bowline.raft.testkit.checks.messages.AcknowledgementChecks;
import io.bowline.raft.testkit.checks.messages.MessageRateChecks;
import io.bowline.raft.testkit.checks.messages.RetransmitBudget;
import io.bowline.raft.testkit.checks.messages.SendWindowChecks;
import io.bowline.raft.testkit.checks.messages.SentBufferChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.safety.FreshSnapshotChecks;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;

/// Registers the checks that observe the main group's network messages.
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
    network.observe(new AcknowledgementChecks(simulation, bounds.length));
    network.observe(new RetransmitBudget(simulation, bounds));
    network.observe(
        new MessageRateChecks(simulation, bounds)
            .withAlignedHeartbeats(cluster.hosts().quiesces()));
    network.observe(
        new FreshSnapshotChecks(
            simulation, protocol, bounds.length, cluster.service()::isSnapshottable));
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
