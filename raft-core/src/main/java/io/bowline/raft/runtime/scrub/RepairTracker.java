package io.bowline.raft.runtime.scrub;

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
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Tracks corrupt files until they are repaired. Each round verifies the corrupt part again and, if
 * it still fails, repeats the request for the next step. No progress is stored, so a step that
 * fails or is overtaken by ordinary compaction needs no special handling.
 *
 * <p>Owned by the {@link Scrubber}. Not thread-safe.
 */
final class RepairTracker {
  private static final long MIN_DELAY_NANOS = 100_000_000L;
  private static final long MAX_DELAY_NANOS = 10_000_000_000L;
  private static final String IN_PROGRESS = "A repair is in progress";

  /** Further corrupt files are found again by a later pass. */
  private static final int MAX_REPAIRS = 256;

  private record Repair(FileCursor cursor, String finding, String state) {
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

  /** Returns the time until the next round, or {@link Long#MAX_VALUE} if no file is corrupt. */
  long nanosUntilDue() {
    return repairs.isEmpty() ? Long.MAX_VALUE : nextRoundNanos - environment.nanoTime();
  }

  void add(FileCursor cursor, IOException cause) {
    if (repairs.size() == MAX_REPAIRS) {
      return;
    }
    Path path = cursor.file().path();
    String finding =
        path
            + (cause instanceof NoSuchFileException
                ? " is missing"
                : " is corrupt: " + cause.getMessage());
    update(new Repair(cursor, finding, IN_PROGRESS));
    publishGauges(cursor.target());
    delayNanos = MIN_DELAY_NANOS;
    nextRoundNanos = environment.nanoTime();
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
      update(new Repair(cursor, repair.finding(), requestNextStep(cursor)));
    }
  }

  private static boolean isIntact(FileCursor cursor) {
    try {
      cursor.file().verify(cursor.offset());
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns the state of the repair, for the operator. */
  private static String requestNextStep(FileCursor cursor) {
    Map<GroupId, Long> snapshots;
    try {
      snapshots = new TreeMap<>(cursor.file().repair());
    } catch (IOException e) {
      return "The repair failed and will be retried: " + e.getMessage();
    }
    cursor.target().startRepairWrites();
    String state = IN_PROGRESS;
    for (ReplicaRepairer replica : cursor.target().replicas()) {
      Long index = snapshots.remove(replica.group());
      String obstacle = index == null ? null : replica.snapshotAndCompact(index);
      if (obstacle != null) {
        state = blockedBy(replica.group(), obstacle);
      }
    }
    return snapshots.isEmpty()
        ? state
        : blockedBy(snapshots.keySet().iterator().next(), "it is not running");
  }

  private static String blockedBy(GroupId group, String obstacle) {
    return "Group '" + group + "' blocks the repair, because " + obstacle;
  }

  /** Stores the repair, and reports it if it is new or its state has changed. */
  private void update(Repair repair) {
    if (!repair.equals(repairs.put(repair.cursor().file().path(), repair))) {
      String text = repair.describe() + "; see docs/operations/damaged-log.md";
      log.warn(null, text);
      repair.cursor().target().replicas().forEach(replica -> replica.publishEvent(text));
    }
  }

  /** Publishes, for each replica of these targets, on how many corrupt files it depends. */
  private void publishGauges(ScrubTarget... targets) {
    Map<ReplicaRepairer, Integer> counts = new LinkedHashMap<>();
    for (ScrubTarget target : targets) {
      target.replicas().forEach(replica -> counts.put(replica, 0));
    }
    for (Repair repair : repairs.values()) {
      repair
          .cursor()
          .target()
          .replicas()
          .forEach(replica -> counts.merge(replica, 1, Integer::sum));
    }
    counts.forEach((replica, count) -> replica.report(metrics -> metrics.setCorruptFiles(count)));
  }
}
