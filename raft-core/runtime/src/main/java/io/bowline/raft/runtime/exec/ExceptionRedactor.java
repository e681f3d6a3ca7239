package io.bowline.raft.runtime.exec;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.model.ConfigException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Objects;
import java.util.StringJoiner;

/// Describes an exception from the application's code for a status, a halt reason or a refusal.
///
/// The exception's message can quote a stored key or row, and those texts reach people who may not
/// read the data. They therefore get only the classes of the exception and its causes. The caller
/// must log the exception itself.
public final class ExceptionRedactor {
  private static final int MAX_CLASSES = 5;

  /// Marks an exception whose message Bowline has written, and which quotes no stored data.
  public interface SafeMessage {}

  private ExceptionRedactor() {}

  /// Returns the chain of classes, which ends at the first exception whose message is safe.
  public static String redact(Throwable thrown) {
    if (hasSafeMessage(thrown)) {
      return thrown.toString();
    }
    StringJoiner chain = new StringJoiner(", caused by ", "", " (see the server's log)");
    for (Throwable one : CauseChain.of(thrown).stream().limit(MAX_CLASSES).toList()) {
      if (hasSafeMessage(one)) {
        return chain.add(one.toString()).toString();
      }
      chain.add(one.getClass().getName());
    }
    return chain.toString();
  }

  /// Like [#redact], for code that writes or reads a snapshot. An I/O error of the JDK keeps its
  /// message, but a parser's subclass, which quotes its input, does not.
  public static String redactUnlessIo(Throwable thrown) {
    boolean isIo = thrown instanceof IOException && thrown.getClass().getClassLoader() == null;
    return isIo || thrown instanceof FileSystemException ? thrown.toString() : redact(thrown);
  }

  /// Returns a stand-in for the log, with the classes and stacks of the exception and its causes,
  /// but without their messages.
  public static Throwable withoutMessages(Throwable thrown) {
    Throwable copy = null;
    for (Throwable one : CauseChain.of(thrown).reversed()) {
      copy = new Exception(one.getClass().getName(), copy);
      copy.setStackTrace(one.getStackTrace());
    }
    return Objects.requireNonNull(copy);
  }

  public static boolean hasSafeMessage(Throwable thrown) {
    return thrown instanceof SafeMessage
        || thrown instanceof ConfigException
        || thrown instanceof StorageException
        || thrown instanceof VirtualMachineError;
  }
}
