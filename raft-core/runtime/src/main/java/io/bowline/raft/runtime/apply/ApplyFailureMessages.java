package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.service.TimerFailedException;
import io.bowline.raft.runtime.service.UndecodableRowException;

/// Builds the halt reasons for failures on the apply stage. Each includes a remedy.
final class ApplyFailureMessages {
  private ApplyFailureMessages() {}

  /// Describes an exception that the state machine or its codec threw during a batch.
  static String reason(ApplyCursor cursor, Throwable thrown) {
    UndecodableRowException row = CauseChain.find(thrown, UndecodableRowException.class);
    if (row != null) {
      return "while applying "
          + cursor.describeFailedEntry()
          + ", "
          + row.getMessage()
          + ". No entry is skipped; "
          + UndecodableRowException.REMEDY;
    }
    if (thrown instanceof TimerFailedException timer) {
      return "before the command at index "
          + cursor.failedAt()
          + ", "
          + thrown.getMessage()
          + ": "
          + (thrown.getCause() instanceof OutOfMemoryError cause
              ? remedy(cause)
              : "fix the %s's handler and restart"
                  .formatted(timer.isOfResult() ? "result" : "timer"))
          + "; see docs/operations/failing-command.md";
    }
    EntryId command = cursor.unansweredCommand();
    String reason = reasonAndFix(cursor, thrown);
    return command == null
        ? reason
        : reason
            + ". If that is impossible and every member halts here, drop the command with bowline"
            + " disaster plan --stop-before "
            + command
            + "; see docs/operations/failing-command.md";
  }

  private static String reasonAndFix(ApplyCursor cursor, Throwable thrown) {
    long index = cursor.failedAt();
    if (UserCodeGuard.isFatal(thrown)) {
      return thrown + " while applying " + cursor.describeFailedEntry() + ": " + remedy(thrown);
    }
    if (cursor.isDecoding()) {
      return "decoding the command at index "
          + index
          + " threw "
          + ExceptionRedactor.redact(thrown)
          + ": no entry is skipped; give all members a codec that decodes it and restart; see"
          + " docs/operations/failing-command.md#undecodable-command";
    }
    return "applying "
        + cursor.describeFailedEntry()
        + " threw "
        + ExceptionRedactor.redact(thrown)
        + (thrown instanceof Rejection ? " (only a RocksService's handlers may throw this)" : "")
        + ": no entry is skipped; fix the state machine and restart"
        + (cursor.commandType() != null && isRejectable(thrown)
            ? ", or, if the stored data decodes, see the runbook for"
                + " -Dbowline.rejectingExceptions=GROUP"
            : "");
  }

  /// A RocksService never rejects a command for a cause that other replicas may not meet.
  private static boolean isRejectable(Throwable thrown) {
    return thrown instanceof Exception
        && !CauseChain.contains(thrown, Error.class)
        && !CauseChain.contains(thrown, StorageException.class)
        && !CauseChain.contains(thrown, InterruptedException.class);
  }

  /// Describes an exception thrown on the apply stage outside a batch.
  static String reason(long lastApplied, Throwable thrown) {
    return ExceptionRedactor.redact(thrown)
        + " on the apply stage, after index "
        + lastApplied
        + ": "
        + (UserCodeGuard.isFatal(thrown)
            ? remedy(thrown)
            : "this is a bug in Bowline; restart the process");
  }

  private static String remedy(Throwable thrown) {
    return thrown instanceof OutOfMemoryError
        ? "give the process more memory or use smaller requests, and restart"
        : "restart the process";
  }
}
