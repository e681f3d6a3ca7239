package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.transport.Transport;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Runs the transport conformance suite against the simulated transport, without faults and in
/// virtual time.
class SimulatedTransportConformanceTest extends TransportConformance {
  private static final Duration STEP = Duration.ofMillis(5);

  private final Simulation simulation = new Simulation(1);
  private final SimulatedNetwork network =
      new SimulatedNetwork(simulation, NetworkSettings.faultFree(), 4);
  private int startCount;

  @Override
  protected Transport create(@Nullable String address) {
    int slot = address == null ? startCount : Integer.parseInt(address.substring(1));
    String itsAddress = "m" + slot;
    network.listen(itsAddress, slot);
    return network.transport(new ProcessLifetime(slot, ++startCount), itsAddress);
  }

  @Override
  protected boolean await(BooleanSupplier condition, Duration atMost) {
    long deadline = simulation.now() + atMost.toNanos();
    while (!condition.getAsBoolean()) {
      if (simulation.now() >= deadline) {
        return false;
      }
      simulation.run(STEP);
    }
    return true;
  }

  @Override
  protected @Nullable Cable cable(String address) {
    return null;
  }

  @Override
  protected boolean isSimulated() {
    return true;
  }
}
