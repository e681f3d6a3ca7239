package io.bowline.raft.runtime.scrub;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.storage.StoredFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Tracks corrupt files until they are repaired. Each round verifies the corrupt part again and, if
/// it still fails, repeats the request for the next step. No progress is stored, so a step that
/// fails or is overtaken by ordinary compaction needs no special handling.
///
/// Owned by the [Scrubber]. Not thread-safe.
final class RepairTracker {
  private static final long MIN_DELAY_NANOS = 100_000_000L;
  private static final long MAX_DELAY_NANOS = 10_000_000_000L;
  private static final String IN_PROGRESS = "A repair is in progress";

  /// After this time, a repair without a known obstacle reports the step that it waits for.
  private static final long SLOW_REPAIR_NANOS = 60_000_000_000L;

  /// Further corrupt files are found again by a later pass.
  private static final int MAX_REPAIRS = 256;

  private record Repair(FileCursor cursor, String finding, long sinceNanos, String state) {
    String describe() {
      return finding + ". " + state;
    }
  }

  private final NodeEnvironment environment;
  private final GuardedLogger log;
  private final Map<Path, Repair> repairs = new LinkedHashMap<>();
  private long delayNanos;
  private long nextRoundNanos;
  private long repairedFiles;

  RepairTracker(NodeEnvironment environment, GuardedLogger log) {
    this.environment = environment;
    this.log = log;
  }

  boolean contains(StoredFile file) {
    return repairs.containsKey(file.path());
  }

  long repairedFiles() {
    return repairedFiles;
  }

  Stream<String> problems() {
    return repairs.values().stream().map(Repair::describe);
  }

  /// Returns the time until the next round, or [Long#MAX_VALUE] if no file is corrupt.
  long nanosUntilDue() {
    return repairs.isEmpty() ? Long.MAX_VALUE : nextRoundNanos - environment.nanoTime();
  }

  void add(FileCursor cursor, IOException cause) {
    if (repairs.size() == MAX_REPAIRS) {
      return;
    }
    String finding = cursor.file().path() + describe(cause);
    update(new Repair(cursor, finding, environment.nanoTime(), IN_PROGRESS));
    publishGauges(cursor.target());
    delayNanos = MIN_DELAY_NANOS;
    nextRoundNanos = environment.nanoTime();
  }

  private static String describe(IOException cause) {
    if (cause instanceof NoSuchFileException) {
      return " is missing";
    }
    return (CorruptFileException.caused(cause) ? " is corrupt: " : " stays unreadable: ")
        + cause.getMessage();
  }

  void runRound() {
    nextRoundNanos = environment.nanoTime() + delayNanos;
    delayNanos = Math.min(MAX_DELAY_NANOS, delayNanos + delayNanos / 2);
    List<Repair> round = List.copyOf(repairs.values());
    round.forEach(this::advance);
    publishGauges(
        round.stream()
            .map(repair -> repair.cursor().target())
            .distinct()
            .toArray(ScrubTarget[]::new));
  }

  private void advance(Repair repair) {
    FileCursor cursor = repair.cursor();
    Path path = cursor.file().path();
    boolean repaired = cursor.target().isOpen() && isIntact(cursor);
    if (!cursor.target().isOpen()) {
      repairs.remove(path);
    } else if (repaired) {
      repairs.remove(path);
      repairedFiles++;
      cursor.count(NodeMetrics::countRepairedFile);
      String text = "repaired the corruption in " + path;
      log.info(text);
      cursor.target().replicas().forEach(replica -> replica.publishEvent(text));
    } else {
      boolean isSlow = environment.nanoTime() - repair.sinceNanos() >= SLOW_REPAIR_NANOS;
      update(
          new Repair(
              cursor, repair.finding(), repair.sinceNanos(), requestNextStep(cursor, isSlow)));
    }
  }

  private static boolean isIntact(FileCursor cursor) {
    try {
      cursor.file().verify(cursor.offset());
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /// Returns the state of the repair, for the operator.
  private static String requestNextStep(FileCursor cursor, boolean isSlow) {
    Map<GroupId, Long> snapshots;
    try {
      snapshots = new TreeMap<>(cursor.file().repair());
    } catch (IOException e) {
      return "The repair failed and will be retried: " + e.getMessage();
    }
    cursor.target().startRepairWrites();
    String state = isSlow ? describeSlowStep(snapshots.keySet()) : IN_PROGRESS;
    for (ReplicaRepairer replica : cursor.target().replicas()) {
      Long index = snapshots.remove(replica.group());
      String obstacle = index == null ? null : replica.snapshotAndCompact(index);
      if (obstacle != null) {
        state = blockedBy(replica.group(), obstacle);
      }
    }
    return snapshots.isEmpty()
        ? state
        : blockedBy(
            snapshots.keySet().iterator().next(), "it is not running. Open or destroy its replica");
  }

  private static String describeSlowStep(Set<GroupId> needSnapshots) {
    return "The repair has taken over a minute, and waits for "
        + (needSnapshots.isEmpty()
            ? "writes to the log. They need free space, and an empty log needs its first entry"
            : "a snapshot of group '" + needSnapshots.iterator().next() + "'");
  }

  private static String blockedBy(GroupId group, String obstacle) {
    return "Group '" + group + "' blocks the repair, because " + obstacle;
  }

  /// Stores the repair, and reports it if it is new or its state has changed.
  private void update(Repair repair) {
    if (!repair.equals(repairs.put(repair.cursor().file().path(), repair))) {
      String text = repair.describe() + "; see docs/operations/damaged-log.md";
      log.warn(null, text);
      repair.cursor().target().replicas().forEach(replica -> replica.publishEvent(text));
    }
  }

  /// Publishes, for each replica of these targets, on how many corrupt files it depends.
  private void publishGauges(ScrubTarget... targets) {
    Map<ReplicaRepairer, Integer> counts = new LinkedHashMap<>();
    for (ScrubTarget target : targets) {
      target.replicas().forEach(replica -> counts.put(replica, 0));
    }
    Map<ReplicaRepairer, String> obstacles = new LinkedHashMap<>();
    for (Repair repair : repairs.values()) {
      for (ReplicaRepairer replica : repair.cursor().target().replicas()) {
        counts.merge(replica, 1, Integer::sum);
        if (!repair.state().equals(IN_PROGRESS)) {
          obstacles.putIfAbsent(replica, repair.describe());
        }
      }
    }
    counts.forEach((replica, count) ->
        replica.report(metrics -> metrics.setCorruptFiles(count, obstacles.get(replica))));
  }
}
