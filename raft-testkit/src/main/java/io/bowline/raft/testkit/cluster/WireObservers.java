package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.checks.MessageRateChecks;
import io.bowline.raft.testkit.checks.NodeBounds;
import io.bowline.raft.testkit.checks.ProtocolChecks;
import io.bowline.raft.testkit.checks.QuorumContact;
import io.bowline.raft.testkit.checks.ReadChecks;
import io.bowline.raft.testkit.checks.RetransmitBudget;
import io.bowline.raft.testkit.checks.SentBuffers;
import io.bowline.raft.testkit.checks.WindowChecks;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Simulation;

/**
 * Sets up the checks that look at the messages of a cluster's group, and that nobody asks
 * afterwards.
 */
final class WireObservers {
  private WireObservers() {}

  static void add(Cluster cluster, QuorumContact contact, NodeBounds[] bounds) {
    Simulation simulation = cluster.simulation();
    SimulatedNetwork network = cluster.network();
    ProtocolChecks protocol = cluster.protocol();
    network.observe(cluster.wire());
    network.observe(protocol);
    network.observe(new WindowChecks(simulation, bounds));
    network.observe(new RetransmitBudget(simulation, bounds));
    network.observe(new MessageRateChecks(simulation, bounds));
    network.observe(contact);
    ReadChecks reads = new ReadChecks(simulation, protocol, contact, bounds.length);
    network.observe(reads);
    cluster.service().readsAreConfirmedBy(reads);
    network.observe(protocol.applied());
    cluster.history().watches().areHeldAgainst(protocol.applied());
    if (SentBuffers.isOnIn(simulation)) {
      network.observe(new SentBuffers(simulation));
    }
    network.observers().directoriesAre(protocol.foundings()::directory);
  }
}
