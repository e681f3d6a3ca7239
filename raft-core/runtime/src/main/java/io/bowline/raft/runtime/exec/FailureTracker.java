package io.bowline.raft.runtime.exec;

import io.bowline.raft.logging.CauseChain;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Tracks the work of one replica whose latest attempt failed. The node's status, `doctor` and a
/// metric show these failures (docs/operations/health.md).
///
/// Code that retries without end calls [#record] after each failed attempt. It calls [#clear] after
/// a success, and also when the work is no longer needed, because a failure never expires. The
/// tracker does not log.
///
/// Thread-safe. While nothing fails, `clear` costs one volatile read.
public final class FailureTracker {
  private static final int MAX_FAILURES = 64;
  private static final int MAX_ERROR_LENGTH = 1_000;
  private static final int MAX_CAUSES = 4;

  /// The kinds of work. Operators see the names in lower case, and the manual lists them.
  public enum Work {
    /// Writing a snapshot.
    SNAPSHOT,
    /// Copying the database for a peer, which can keep failing while metadata snapshots succeed.
    PEER_SNAPSHOT,
    /// Checking that a snapshot reads back as the state that was written.
    SNAPSHOT_CHECK,
    /// Sending a snapshot to a peer.
    SNAPSHOT_SEND,
    /// Storing a snapshot from the leader.
    SNAPSHOT_RECEIVE,
    /// Writing or restoring a snapshot, which has stopped making progress.
    SNAPSHOT_PROGRESS,
    /// Keeping the snapshot that will replace a damaged database, and the log after it.
    HEALING,
    /// Writing a backup.
    BACKUP,
    /// Hashing the state to compare it with other replicas.
    COMPARISON,
    /// Repairing a corrupt file.
    REPAIR,
    /// Replacing this replica's lost predecessor.
    REPLACEMENT,
    /// Reading autopilot's list of hosts.
    HOST_LIST,
    /// Replacing the replicas of placed groups that this host has lost.
    PLACEMENT,
    /// Reading entries to apply them.
    LOG_READ,
    /// Freeing the disk space of compacted entries.
    LOG_CLEANUP,
    /// Storing what a handshake must make durable.
    HANDSHAKE_WRITE,
    /// Starting or running the leader task that is the subject.
    LEADER_TASK,
    /// Performing the calls of the call table that is the subject, or applying their results.
    CALL,
    /// Firing the state machine's timers.
    TICK,
    /// Keeping this host's wall clock close to those of a majority of the voters.
    CLOCK,
    /// Finding a majority of the voters whose wall clocks agree, or a sole voter's right clock.
    DATE,
    /// Acting on other systems, for which a restored group needs an operator's consent.
    ACTIVATION,
    /// Loading the transport's renewed certificates.
    CERTIFICATE_RELOAD,
    /// Using the database's tables, which do not match the service's declaration.
    TABLES,
    /// Storing rows that read back equal.
    READ_BACK,
    /// Reading the state machine's database, which is corrupt.
    DATABASE_READ,
    /// Flushing or compacting the database's files in time, so that it need not delay writes.
    DATABASE_MERGE
  }

  /// A series of failed attempts.
  ///
  /// @param subject tells instances of the same work apart, such as a peer's ID; may be empty
  /// @param sinceNanos when the first attempt failed, on the node's clock
  /// @param lastError may come from user code, so it must be escaped for display
  public record Failure(
      Work work, String subject, long sinceNanos, long attempts, String lastError) {
    /// The name that operators see.
    public String name() {
      return (work.name().toLowerCase(Locale.ROOT) + " " + subject).strip();
    }
  }

  private final LongSupplier clock;

  /// Immutable, oldest first, and replaced under the lock.
  private volatile List<Failure> failures = List.of();

  private volatile IntConsumer countListener = _ -> {};

  public FailureTracker(LongSupplier clock) {
    this.clock = clock;
  }

  /// Sets the listener for the number of failures. It runs on the thread that changed them.
  public void onCountChanged(IntConsumer listener) {
    countListener = listener;
    publishCount();
  }

  /// The current failures, oldest first.
  public List<Failure> current() {
    return failures;
  }

  /// Records an attempt that threw.
  public void record(Work work, Throwable cause) {
    record(work, "", describe(cause));
  }

  /// Records a failed attempt.
  public void record(Work work, String error) {
    record(work, "", error);
  }

  /// Records a failed attempt of one of several instances of the work.
  public void record(Work work, String subject, String error) {
    String text =
        error.length() > MAX_ERROR_LENGTH ? error.substring(0, MAX_ERROR_LENGTH) + "..." : error;
    synchronized (this) {
      List<Failure> next = new ArrayList<>(failures);
      Failure last = find(work, subject);
      if (last != null) {
        next.set(
            next.indexOf(last),
            new Failure(work, subject, last.sinceNanos(), last.attempts() + 1, text));
      } else if (next.size() < MAX_FAILURES) {
        next.add(new Failure(work, subject, clock.getAsLong(), 1, text));
      }
      failures = List.copyOf(next);
    }
    publishCount();
  }

  /// Records a failed attempt, or a success if `error` is null.
  public void update(Work work, @Nullable String error) {
    if (error == null) {
      clear(work);
    } else {
      record(work, error);
    }
  }

  /// Forgets the failure of work that has no subject.
  public void clear(Work work) {
    clear(work, "");
  }

  /// Forgets the failure of one instance of the work.
  public void clear(Work work, String subject) {
    if (failures.isEmpty() || find(work, subject) == null) {
      return;
    }
    synchronized (this) {
      Failure ended = find(work, subject);
      failures = failures.stream().filter(failure -> !failure.equals(ended)).toList();
    }
    publishCount();
  }

  private @Nullable Failure find(Work work, String subject) {
    for (Failure failure : failures) {
      if (failure.work() == work && failure.subject().equals(subject)) {
        return failure;
      }
    }
    return null;
  }

  /// The listener calls user code, so it runs outside the lock. A thread that may have overwritten
  /// a newer count with its own publishes again.
  private void publishCount() {
    int published;
    do {
      published = failures.size();
      countListener.accept(published);
    } while (published != failures.size());
  }

  /// Describes an exception and its causes, even if their `getMessage` throws.
  public static String describe(Throwable thrown) {
    StringBuilder text = new StringBuilder();
    Throwable _ =
        UserCodeGuard.attempt(() -> {
          text.append(thrown);
          List<Throwable> causes = CauseChain.of(thrown.getCause());
          for (Throwable cause : causes.subList(0, Math.min(causes.size(), MAX_CAUSES))) {
            if (text.indexOf(String.valueOf(cause.getMessage())) < 0) {
              text.append("; caused by ").append(cause);
            }
          }
        });
    return text.isEmpty() ? thrown.getClass().getName() : text.toString();
  }
}
