package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// A [StorageMedium] backed by a simulated disk whose contents persist across process restarts.
final class SimulatedDiskMedium implements StorageMedium {
  private static final int PAGE = 4096;

  private final Function<Disk, StorageProvider> providerFactory;
  private final SimulatedDisk disk;
  private final List<CrashingDisk> liveProcesses = new ArrayList<>();

  SimulatedDiskMedium(Function<Disk, StorageProvider> providerFactory, long seed) {
    this.providerFactory = providerFactory;
    this.disk = SimulatedDisk.standalone(new Prng(seed));
    disk.writeUnit(new Prng(seed).split("unit").nextBoolean() ? PAGE : 1);
  }

  /// Returns a medium for the same storage implementation on a new, empty disk.
  SimulatedDiskMedium withEmptyDisk(long seed) {
    return new SimulatedDiskMedium(providerFactory, seed);
  }

  @Override
  public StorageProvider process() {
    return process(CrashPoint.NEVER);
  }

  /// Starts a simulated process that will crash, or get an I/O error, at the given disk operation.
  StorageProvider process(CrashPoint crashPoint) {
    CrashingDisk process = new CrashingDisk(disk);
    process.arm(crashPoint);
    liveProcesses.add(process);
    return providerFactory.apply(process);
  }

  /// Returns the disk view of the most recently started process.
  CrashingDisk current() {
    return liveProcesses.getLast();
  }

  void setFull(boolean isFull) {
    disk.full(isFull);
  }

  @Override
  public boolean survivesKill() {
    return true;
  }

  @Override
  public boolean survivesPowerCut() {
    return true;
  }

  @Override
  public void killProcess() {
    killAll();
    disk.processCrash();
  }

  @Override
  public void powerCut() {
    powerCut(0);
  }

  /// Cuts the power. Each unsynced sector and directory entry survives with probability `survival`.
  void powerCut(double survival) {
    killAll();
    disk.powerCut(survival);
  }

  private void killAll() {
    liveProcesses.forEach(CrashingDisk::die);
    liveProcesses.clear();
  }
}
