package io.bowline.raft.harness.upgrade;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.disk.DiskTiming;
import io.bowline.raft.testkit.disk.ProcessDisk;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.transport.Transport;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A simulated machine whose disk and clock persist while different releases are installed and run
/// on it.
final class UpgradableMachine implements ApplicationProcess.Observer {
  static final int VOTERS = 3;

  /// The software installed on a machine: a version of the library, and the version number (level)
  /// of the application that embeds it.
  record Release(ClassLoader build, int applicationLevel) {}

  private record Running(ProcessLifetime life, ProcessDisk disk, ApplicationProcess program) {}

  private final Simulation simulation;
  private final SimulatedNetwork network;
  private final AppliedHistory applied;
  private final int slot;
  private final Prng random;
  private final SimulatedDisk disk;
  private final SimulatedClock clock;

  private Release release;
  private @Nullable Running running;
  private @Nullable String stopReason;
  private int startCount;
  private long lastCommandIndex;

  UpgradableMachine(
      Simulation simulation,
      SimulatedNetwork network,
      AppliedHistory applied,
      int slot,
      Release first) {
    this.simulation = simulation;
    this.network = network;
    this.applied = applied;
    this.slot = slot;
    this.release = first;
    this.random = simulation.random("node " + slot);
    DiskTiming timing = new DiskTiming(random.split("timing"), 1_000_000);
    this.disk = new SimulatedDisk(random.split("disk"), timing.fsyncScheduler(simulation, slot));
    this.clock = new SimulatedClock(random.nextLong(1L << 50), random.nextLong(-200, 201));
    network.listen(Names.address(slot), slot);
  }

  int slot() {
    return slot;
  }

  NodeId id() {
    return Names.id(slot);
  }

  boolean runs(Release one) {
    return release.equals(one);
  }

  /// Selects the release that the next start runs.
  void install(Release next) {
    release = next;
  }

  void start() {
    // Reset connections to this machine's previous process, so that peers forget what it announced
    // in its handshake.
    network.resetDeadConnections();
    ProcessLifetime life = new ProcessLifetime(slot, ++startCount);
    ProcessDisk mounted = disk.mount();
    Transport transport = network.transport(life, Names.address(slot));
    // Reset the connection on undecodable entries, as the real transport does.
    ClassLoaderBridge bridge =
        new ClassLoaderBridge(
            (call, why) -> transport.reset((GroupId) call.get(0), (Peer) call.get(1), why));
    ApplicationProcess program =
        bridge.as(
            ApplicationProcess.class,
            BuildClassLoader.instantiate(release.build(), EmbeddingApplication.class));
    running = new Running(life, mounted, program);
    stopReason = null;
    lastCommandIndex = 0;
    Prng own = random.split("life " + startCount);
    program.listen(
        id(),
        new SimulatedEnvironment(simulation, life, clock, mounted, own, 100_000, 0),
        transport);
    ApplicationProcess.StartMode first =
        slot < VOTERS ? ApplicationProcess.StartMode.BOOTSTRAP : ApplicationProcess.StartMode.JOIN;
    stopReason =
        program.open(
            startCount == 1 ? first : ApplicationProcess.StartMode.RESUME,
            VOTERS,
            release.applicationLevel(),
            this);
    if (stopReason != null) {
      kill();
    }
  }

  /// Kills the process and, with probability 0.3, also cuts the power.
  void kill() {
    Running process = running;
    if (process != null) {
      running = null;
      process.life().end();
      process.disk().die();
      network.crashed(process.life());
      if (random.chance(0.3)) {
        disk.powerCut(random.nextDouble());
      } else {
        disk.processCrash();
      }
    }
  }

  @Override
  public void applied(long index, long command, long timeNanos, int applicationLevel, long state) {
    lastCommandIndex = index;
    applied.recordApplied(
        id(), index, new AppliedHistory.Effect(command, timeNanos, applicationLevel, state));
  }

  @Override
  public void halted(String reason) {
    stopReason = reason;
    simulation.world(simulation.now(), slot, "ends, halted", this::kill);
  }

  boolean isUp() {
    return running != null;
  }

  ApplicationProcess program() {
    return Objects.requireNonNull(running, () -> id() + " is down: " + stopReason).program();
  }

  /// Returns why the last start failed or the node halted, or null if neither happened.
  @Nullable String stopReason() {
    return stopReason;
  }

  /// Returns the index of the last command applied since the process started.
  long lastCommandIndex() {
    return lastCommandIndex;
  }

  /// Returns whether the first page of any snapshot file contains the text.
  boolean anySnapshotContains(String text) {
    Path directory = Names.DIRECTORY.resolve(SnapshotFiles.DIRECTORY);
    for (String name : disk.list(directory)) {
      byte[] page = new byte[SimulatedFile.PAGE];
      Objects.requireNonNull(disk.fileAt(directory.resolve(name))).read(ByteBuffer.wrap(page), 0);
      if (name.endsWith(".snapshot")
          && new String(page, StandardCharsets.ISO_8859_1).contains(text)) {
        return true;
      }
    }
    return false;
  }
}
