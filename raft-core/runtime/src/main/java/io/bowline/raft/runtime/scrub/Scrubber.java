package io.bowline.raft.runtime.scrub;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ScrubStatus;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.storage.StoredFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reads all files of a host again and again, to find corruption while the nodes still have the
/// state in memory with which [RepairTracker] can repair it.
///
/// Each iteration verifies one part of one file on the background executor. The host's single scrub
/// timer then delays the next iteration to keep the rate limit. A file in which an ordinary read
/// has failed is verified first and without delay, because a follower or the cleaner is waiting.
///
/// Public methods are thread-safe. Fields belong to the running iteration, except where noted.
public final class Scrubber extends Actor {
  private static final int MAX_REPORTED_PROBLEMS = 16;
  private static final long NANOS_PER_SECOND = 1_000_000_000L;

  // A part that keeps failing to read is a bad sector, and is repaired like corruption. That loses
  // nothing if the error was temporary after all, but costs a snapshot, so the scrubber waits for
  // this many failed checks over this much time.
  private static final int BAD_SECTOR_CHECKS = 3;
  private static final long BAD_SECTOR_NANOS = 10 * NANOS_PER_SECOND;

  private final NodeEnvironment environment;
  private final GuardedLogger log;
  private final Supplier<List<ScrubTarget>> targets;
  private final long bytesPerSecond;
  private final long pauseNanos;
  private final RepairTracker repairs;

  // The rest of the current pass. Both queues are empty between passes.
  private final Deque<ScrubTarget> remainingTargets = new ArrayDeque<>();
  private final Deque<FileCursor> remainingFiles = new ArrayDeque<>();

  /// Files in which a read has failed, at most one element each. Any thread may add to the map.
  private final NavigableMap<Path, FileCursor> suspects =
      Collections.synchronizedNavigableMap(new TreeMap<>());

  /// A series of failed checks of the part at `offset`, the latest in `pass`.
  private record ReadError(String text, long pass, long offset, int checks, long sinceNanos) {}

  /// Files that could not be read in the current or the previous pass.
  private final Map<Path, ReadError> unreadable = new LinkedHashMap<>();

  private long nextStepNanos;
  private long passes;
  private long verifiedBytes;
  private long readErrors;

  private volatile ScrubStatus status = new ScrubStatus(0, 0, 0, 0, List.of());
  private volatile boolean timerFired;
  private volatile boolean stopped;
  private Runnable cancelTimer = () -> {}; // guarded by this

  /// Creates a scrubber, which does nothing until [#start].
  ///
  /// @param bytesPerSecond the rate limit, or 0 to verify files only after a failed read
  /// @param pauseNanos the delay before each pass
  public Scrubber(
      NodeEnvironment environment,
      Supplier<List<ScrubTarget>> targets,
      long bytesPerSecond,
      long pauseNanos) {
    super(environment.retryingExecutor(NodeEnvironment.Stage.BACKGROUND));
    this.environment = environment;
    this.log = environment.log(Scrubber.class);
    this.targets = targets;
    this.bytesPerSecond = bytesPerSecond;
    this.pauseNanos = pauseNanos;
    this.repairs = new RepairTracker(environment, log);
    this.nextStepNanos = environment.nanoTime() + pauseNanos;
  }

  /// Schedules the first pass. Called once, before any storage is opened.
  public void start() {
    wakeAfter(nanosUntilNextStep());
  }

  /// Cancels the timer and prevents further iterations.
  public synchronized void stop() {
    stopped = true;
    cancelTimer.run();
  }

  long bytesPerSecond() {
    return bytesPerSecond;
  }

  public ScrubStatus status() {
    return status;
  }

  /// Verifies a file ahead of all others, and repairs it if it is corrupt. Does not block.
  public void verifySoon(ScrubTarget target, StoredFile file) {
    suspects.putIfAbsent(file.path(), new FileCursor(target, file, 0));
    wake();
  }

  @Override
  public boolean hasWork() {
    return !stopped && (timerFired || !suspects.isEmpty());
  }

  @Override
  public void runIteration() {
    if (stopped) {
      return;
    }
    timerFired = false;
    if (!suspects.isEmpty()) {
      FileCursor rest = verify(suspects.pollFirstEntry().getValue());
      if (rest != null) {
        suspects.put(rest.file().path(), rest);
      }
    } else if (nanosUntilNextStep() <= 0) {
      continuePass();
    }
    if (repairs.nanosUntilDue() <= 0) {
      repairs.runRound();
    }
    List<String> problems =
        Stream.concat(repairs.problems(), unreadable.values().stream().map(ReadError::text))
            .limit(MAX_REPORTED_PROBLEMS)
            .toList();
    status = new ScrubStatus(passes, verifiedBytes, repairs.repairedFiles(), readErrors, problems);
    wakeAfter(Math.min(nanosUntilNextStep(), repairs.nanosUntilDue()));
  }

  private long nanosUntilNextStep() {
    return bytesPerSecond == 0 ? Long.MAX_VALUE : nextStepNanos - environment.nanoTime();
  }

  private boolean isBetweenPasses() {
    return remainingFiles.isEmpty() && remainingTargets.isEmpty();
  }

  private void continuePass() {
    if (isBetweenPasses()) {
      remainingTargets.addAll(targets.get());
    }
    // A pass can take hours, and must not keep the state machines of closed groups in memory.
    remainingTargets.removeIf(target -> !target.isOpen());
    while (remainingFiles.isEmpty() && !remainingTargets.isEmpty()) {
      ScrubTarget target = remainingTargets.remove();
      target.files().forEach(file -> remainingFiles.add(new FileCursor(target, file, 0)));
    }
    long before = verifiedBytes;
    FileCursor rest = remainingFiles.isEmpty() ? null : verify(remainingFiles.remove());
    if (rest != null) {
      remainingFiles.addFirst(rest);
    }
    // The minimum charge also limits the number of disk operations on a host with many small files.
    long charged = Math.max(StoredFile.MIN_READ_BYTES, verifiedBytes - before);
    nextStepNanos = environment.nanoTime() + charged * NANOS_PER_SECOND / bytesPerSecond;
    if (isBetweenPasses()) {
      finishPass();
    }
  }

  private void finishPass() {
    nextStepNanos += pauseNanos;
    unreadable.values().removeIf(error -> error.pass() < passes);
    passes++;
    targets.get().stream()
        .flatMap(target -> target.replicas().stream())
        .distinct()
        .forEach(replica -> replica.report(NodeMetrics::countScrubPass));
  }

  /// Verifies one part of a file. Returns the next part, or null if there is no more to do.
  private @Nullable FileCursor verify(FileCursor cursor) {
    if (!cursor.target().isOpen() || repairs.contains(cursor.file())) {
      return null;
    }
    try {
      StoredFile.Verified part = cursor.verify();
      long bytes = part.end() - cursor.offset();
      verifiedBytes += bytes;
      cursor.count(metrics -> metrics.countScrubbedBytes(bytes));
      if (!part.isLast()) {
        return new FileCursor(cursor.target(), cursor.file(), part.end());
      }
      unreadable.remove(cursor.file().path());
    } catch (IOException e) {
      if (cursor.target().isOpen()) {
        onVerifyFailed(cursor, e);
      }
    }
    return null;
  }

  private void onVerifyFailed(FileCursor cursor, IOException cause) {
    if (CorruptFileException.caused(cause)) {
      repairs.add(cursor, cause);
      return;
    }
    readErrors++;
    cursor.count(NodeMetrics::countScrubReadError);
    Path path = cursor.file().path();
    String text = path + " cannot be read (" + cause.getMessage() + "). Check the disk";
    long now = environment.nanoTime();
    ReadError before = unreadable.get(path);
    ReadError error =
        before != null && before.offset() == cursor.offset()
            ? new ReadError(text, passes, before.offset(), before.checks() + 1, before.sinceNanos())
            : new ReadError(text, passes, cursor.offset(), 1, now);
    if (error.checks() >= BAD_SECTOR_CHECKS
        && now - error.sinceNanos() >= BAD_SECTOR_NANOS
        && !StorageException.isRetryable(cause)
        && !StorageException.isForbidden(cause)) {
      unreadable.remove(path);
      repairs.add(cursor, cause);
    } else if ((unreadable.size() < MAX_REPORTED_PROBLEMS || before != null)
        && unreadable.put(path, error) == null) {
      log.warn(cause, text);
      cursor.target().replicas().forEach(replica -> replica.publishEvent(text));
    }
  }

  /// Replaces the timer. A delay of [Long#MAX_VALUE] only cancels it.
  private synchronized void wakeAfter(long nanos) {
    cancelTimer.run();
    if (!stopped && nanos != Long.MAX_VALUE) {
      cancelTimer =
          environment.schedule(
              environment.nanoTime() + Math.max(0, nanos),
              () -> {
                timerFired = true;
                wake();
              });
    }
  }

  @Override
  public void onFailure(Throwable cause) {
    log.warn(cause, "the scrubber failed to verify or repair a file; it continues with the next");
    wakeAfter(NANOS_PER_SECOND);
  }
}
