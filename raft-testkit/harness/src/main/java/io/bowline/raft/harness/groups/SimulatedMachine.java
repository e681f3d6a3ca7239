package io.bowline.raft.harness.groups;

import io.bowline.raft.RaftHost;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.disk.DiskTiming;
import io.bowline.raft.testkit.disk.ProcessDisk;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.transport.Transport;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The disk, clock and address of a host's machine, which runs one process at a time.
final class SimulatedMachine {
  /// Small segments, so that logs soon roll over and a full disk runs out of preallocated space.
  static final StorageOptions STORAGE = StorageOptions.defaults().withSegmentBytes(64 << 10);

  /// One process, from its start until it is killed.
  record HostProcess(ProcessLifetime life, ProcessDisk disk, SimulatedEnvironment environment) {}

  final int slot;
  final Prng random;
  final SimulatedDisk disk;
  private final Simulation simulation;
  private final SimulatedNetwork network;
  final SimulatedClock clock;
  private @Nullable HostProcess process;
  private int startCount;

  /// Creates a machine with an empty disk and a slightly drifting clock.
  ///
  /// @param maxFsyncNanos the upper limit of the disk's randomly chosen fsync time
  SimulatedMachine(Simulation simulation, SimulatedNetwork network, int slot, long maxFsyncNanos) {
    this.simulation = simulation;
    this.network = network;
    this.slot = slot;
    this.random = simulation.random("host " + slot);
    DiskTiming diskTiming =
        new DiskTiming(random.split("timing"), random.logUniform(100_000, maxFsyncNanos));
    this.disk =
        new SimulatedDisk(random.split("disk"), diskTiming.fsyncScheduler(simulation, slot));
    this.clock = new SimulatedClock(random.nextLong(1L << 50), random.nextLong(-200, 201));
    network.listen(Names.address(slot), slot);
  }

  /// Starts a process. The previous one must have ended.
  ///
  /// @param stageDelayNanos the mean scheduling delay of its executors
  HostProcess start(long stageDelayNanos) {
    ProcessLifetime life = new ProcessLifetime(slot, ++startCount);
    ProcessDisk files = disk.mount();
    Prng own = random.split("life " + startCount);
    process =
        new HostProcess(
            life,
            files,
            new SimulatedEnvironment(simulation, life, clock, files, own, stageDelayNanos, 0));
    return process;
  }

  /// Returns a builder for the process's host, whose transport `wrapper` may decorate.
  RaftHost.Builder hostBuilder(HostProcess of, UnaryOperator<Transport> wrapper) {
    RaftHost.Builder builder =
        RaftHost.builder()
            .cluster(Names.CLUSTER)
            .node(Names.id(slot))
            .transport(wrapper.apply(network.transport(of.life(), Names.address(slot))));
    EnvironmentInjector.inject(builder, of.environment());
    return builder;
  }

  /// Kills the process. The machine keeps its page cache.
  void crash() {
    end();
    disk.processCrash();
  }

  void powerCut(double survival) {
    end();
    disk.powerCut(survival);
  }

  private void end() {
    HostProcess ending = process;
    if (ending != null) {
      process = null;
      ending.life().end();
      ending.disk().die();
      network.crashed(ending.life());
    }
  }
}
