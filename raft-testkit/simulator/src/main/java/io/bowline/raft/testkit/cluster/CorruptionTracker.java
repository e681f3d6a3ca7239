package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.ScrubStatus;
import io.bowline.raft.testkit.checks.coverage.CorruptionCoverage;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.disk.BitRotInjector;
import io.bowline.raft.testkit.disk.BitRotInjector.Flip;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Flips bits on one machine's disk, and follows the host while it repairs them or rebuilds from
/// its peers. The disk counts as intact again after a clean scrub pass, or once its files are set
/// aside.
///
/// - `NO_FALSE_CORRUPTION`: an intact directory is neither repaired nor rebuilt, unless its reads
///   have failed for so long that they look like a bad sector.
/// - `REBUILD_HAS_QUORUM`: files are set aside only after a leader has heard from a quorum of the
///   other hosts.
/// - `REBUILD_KEEPS_FILES`: a rebuild ends only after the old replica's removal commits.
public final class CorruptionTracker {
  private static final Path SET_ASIDE = Names.DIRECTORY.resolve("set-aside");
  private static final long SECOND = 1_000_000_000L;
  private static final long NEVER = Long.MAX_VALUE;

  /// The library leaves a directory to the operator after this many rebuilds.
  private static final int MAX_REBUILDS = 3;

  /// The scrubber repairs a file whose reads have failed for 10 s, on a clock that may be fast.
  private static final long BAD_SECTOR_NANOS = 9 * SECOND;

  /// A leader's confirmation counts for 10 s, on a clock that may be slow.
  private static final long MAX_CONFIRMATION_AGE_NANOS = 11 * SECOND;

  private final Cluster cluster;
  private final SimulatedNode machine;
  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final SimulatedDisk disk;
  private final int slot;
  private final Prng random;
  private final boolean sparesIdentity;

  /// The bits flipped since the disk was last known to be intact.
  private final List<Flip> flips = new ArrayList<>();

  /// When each follower last answered a heartbeat of this machine.
  private final long[] answeredAt;

  /// The replica that the latest rebuild replaces, or null if there has been no rebuild.
  private @Nullable Peer lost;

  private double interruptionRate;
  private boolean hasServedNeighbour;

  // The following fields describe the current process.
  private long repairedFiles;
  private long failuresSeen;
  private long firstFailureAt = NEVER;
  private boolean isRepairing;

  /// The number of scrub passes that proves the disk intact, if none of them finds a problem.
  private long cleanAtPass = NEVER;

  CorruptionTracker(Cluster cluster, SimulatedNode machine, Prng random) {
    this.cluster = cluster;
    this.machine = machine;
    this.simulation = cluster.simulation();
    this.protocol = cluster.protocol();
    this.disk = machine.disk();
    this.slot = machine.slot();
    this.random = random;
    this.sparesIdentity = random.nextBoolean();
    this.answeredAt = new long[cluster.machines()];
    if (cluster.hosts().rebuilds()) {
      disk.beforeRename(this::followJournal);
      schedulePoll();
    }
  }

  /// Returns whether the disk is intact and no rebuild is unfinished.
  public boolean isHealthy() {
    return flips.isEmpty()
        && (lost == null
            || !(hasJournal(".moving") || hasJournal(".creating") || hasJournal(".replacing")));
  }

  /// Flips bits if every group can afford to lose this machine's replica.
  ///
  /// @param badSector whether the chosen bytes become unreadable instead, until the process ends
  public void corruptIfTolerable(int count, boolean badSector, Prng order) {
    if (isTolerable() && corrupt(count, badSector, order) && !protocol.isCorrupted(slot)) {
      protocol.markCorrupted(slot);
    }
  }

  private boolean isTolerable() {
    long others =
        cluster.nodes().stream()
            .filter(node -> node != machine && !node.corruption().isHealthy())
            .count();
    // The corruption budget knows only the main group. The second group has the same voters.
    boolean neighbourIsReady =
        cluster.neighbour() == null
            || cluster.nodes().stream().allMatch(node -> node.corruption().hasServedNeighbour);
    return !cluster.faultsSuppressed()
        && others < (cluster.size() - 1) / 2
        && neighbourIsReady
        && (protocol.isCorrupted(slot) || protocol.corruptionBudget().mayCorrupt(slot));
  }

  /// Flips bits without excusing the node from any check, so it must repair them while it runs.
  ///
  /// @return whether the directory had anything to corrupt
  public boolean corrupt(int count, boolean badSector, Prng order) {
    if (disk.list(SET_ASIDE).stream().anyMatch(name -> name.startsWith(MAX_REBUILDS + "."))) {
      return false;
    }
    BitRotInjector rot =
        new BitRotInjector(disk, cluster.hosts().sharesLog(), sparesIdentity, order);
    int before = flips.size();
    for (int i = 0; i < count; i++) {
      Flip flip = rot.flip(Names.DIRECTORY);
      if (flip != null) {
        if (badSector) {
          flip.toggle();
          flip.file().makeUnreadable(flip.offset());
          simulation.marks().hit(CorruptionCoverage.BAD_SECTOR);
        }
        flips.add(flip);
        cleanAtPass = NEVER;
        simulation.trace().line(simulation.now(), slot, "flipped " + flip);
      }
    }
    return flips.size() > before;
  }

  /// Sets the probability of a crash at one of the next disk operations of a repair or rebuild.
  public void setInterruptionRate(double rate) {
    interruptionRate = rate;
  }

  void onProcessEnded() {
    simulation.marks().hitIf(isRepairing, CorruptionCoverage.CRASH_DURING_REPAIR);
    if (lost != null) {
      simulation.marks().hitIf(hasJournal(".moving"), CorruptionCoverage.CRASH_WHILE_SETTING_ASIDE);
      simulation
          .marks()
          .hitIf(hasJournal(".creating"), CorruptionCoverage.CRASH_WHILE_CREATING_REPLICAS);
      simulation.marks().hitIf(hasJournal(".replacing"), CorruptionCoverage.CRASH_WHILE_REPLACING);
    }
    // No start can succeed with a bad sector.
    flips.forEach(flip -> flip.file().makeUnreadable(-1));
    repairedFiles = 0;
    failuresSeen = disk.failures();
    firstFailureAt = NEVER;
    isRepairing = false;
    cleanAtPass = NEVER;
  }

  void onHeartbeatAnswered(int follower) {
    answeredAt[follower] = simulation.now();
  }

  /// Makes the checks start afresh if a rebuild has created the replica that is being opened.
  void onOpening(Incarnation replica) {
    Peer known = protocol.bootstrap().replica(slot);
    if (lost != null && lost.equals(known) && !lost.incarnation().equals(replica)) {
      machine.checks().rebuilt();
      protocol.replaced(slot);
      if (flips.isEmpty()) {
        protocol.corruptionBudget().renewed(slot);
      }
    }
  }

  void requireCorrupted(String action) {
    if (flips.isEmpty()) {
      throw failure("NO_FALSE_CORRUPTION", "should have intact files, but " + action);
    }
  }

  private void schedulePoll() {
    simulation.world(
        simulation.now() + SECOND / 10,
        slot,
        "inspect the scrubber",
        () -> {
          schedulePoll();
          machine.withProcess(this::inspectScrubber);
        });
  }

  private void inspectScrubber(NodeProcess process) {
    boolean hasFailed = disk.failures() > failuresSeen;
    failuresSeen = disk.failures();
    firstFailureAt = hasFailed ? Math.min(firstFailureAt, simulation.now()) : firstFailureAt;
    hasServedNeighbour |= process.neighbourApplied() > 0;
    if (process.node() == null || machine.isShuttingDown()) {
      return;
    }
    ScrubStatus status = process.scrubStatus();
    boolean hasRepaired = status.repairedFiles() > repairedFiles;
    repairedFiles = status.repairedFiles();
    isRepairing = status.problems().stream().anyMatch(text -> !text.contains("cannot be read"));
    if ((hasRepaired || isRepairing) && firstFailureAt > simulation.now() - BAD_SECTOR_NANOS) {
      requireCorrupted("repairs them: " + status);
    }
    if (hasRepaired) {
      hit(CorruptionCoverage.HOST_DIRECTORY_REPAIRED, CorruptionCoverage.GROUP_DIRECTORY_REPAIRED);
    }
    if (isRepairing) {
      maybeInterrupt(15);
    }
    if (hasFailed || hasRepaired || !status.problems().isEmpty() || cleanAtPass == NEVER) {
      // The first pass to end may have begun before the corruption.
      cleanAtPass = status.passes() + 2;
    } else if (status.passes() >= cleanAtPass && !flips.isEmpty()) {
      flips.forEach(flip -> flip.file().makeUnreadable(-1));
      flips.clear();
      protocol.corruptionBudget().renewed(slot);
    }
  }

  /// Follows a rebuild by the names that its journal takes (docs/design/formats.md).
  private void followJournal(Path renamedTo) {
    if (!SET_ASIDE.equals(renamedTo.getParent())) {
      return;
    }
    String name = renamedTo.toString();
    if (name.endsWith(".moving")) {
      requireCorrupted("set them aside");
      requireLeaderWithQuorum();
      simulation.marks().hitIf(hasJournal(".replacing"), CorruptionCoverage.REBUILD_DURING_REBUILD);
      lost = Objects.requireNonNull(protocol.bootstrap().replica(slot));
      cluster.operators().checks().onRebuild(lost);
      machine.notifyObserver("rebuilds");
    } else if (name.endsWith(".creating")) {
      flips.clear();
    } else if (name.endsWith(".done")) {
      requireReplaced();
      hit(CorruptionCoverage.HOST_DIRECTORY_REBUILT, CorruptionCoverage.GROUP_DIRECTORY_REBUILT);
    }
    maybeInterrupt(40);
  }

  private void requireLeaderWithQuorum() {
    long startedAt = simulation.now() - machine.uptimeNanos();
    long since =
        machine.clock().standsUntil() > startedAt
            ? startedAt
            : Math.max(startedAt, simulation.now() - MAX_CONFIRMATION_AGE_NANOS);
    for (SimulatedNode leader : cluster.nodes()) {
      long followers =
          Arrays.stream(leader.corruption().answeredAt).filter(time -> time > since).count();
      if (followers + 1 > cluster.size() / 2) {
        return;
      }
    }
    throw failure("REBUILD_HAS_QUORUM", "set its files aside, but no leader had a quorum");
  }

  private void requireReplaced() {
    Membership committed = Objects.requireNonNull(protocol.members().committed());
    for (Member member : committed.members()) {
      if (member.id().equals(cluster.id(slot)) && !protocol.bootstrap().replicaExists(member)) {
        throw failure(
            "REBUILD_KEEPS_FILES", "gave up its old files while " + member + " is a member");
      }
    }
  }

  private void maybeInterrupt(int withinOperations) {
    if (random.chance(interruptionRate)) {
      double survival =
          random.nextInt(3) == 0 ? Double.NaN : random.nextInt(2) * random.nextDouble();
      cluster.armCrash(slot, 1 + random.nextInt(withinOperations), survival);
      simulation.world(
          simulation.now() + random.nextLong(SECOND),
          slot,
          "restart",
          () -> cluster.disarmCrash(slot));
    }
  }

  private boolean hasJournal(String suffix) {
    return disk.list(SET_ASIDE).stream().anyMatch(name -> name.endsWith(suffix));
  }

  private void hit(CorruptionCoverage inHostDirectory, CorruptionCoverage inGroupDirectory) {
    simulation.marks().hit(cluster.hosts().sharesLog() ? inHostDirectory : inGroupDirectory);
  }

  @Override
  public String toString() {
    return "flipped " + flips + ", set aside " + disk.list(SET_ASIDE);
  }

  private SimulationFailure failure(String check, String what) {
    return simulation.failure(check, cluster.id(slot) + " " + what + "; " + this);
  }
}
