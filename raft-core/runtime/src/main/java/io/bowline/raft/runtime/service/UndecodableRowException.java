package io.bowline.raft.runtime.service;

import io.bowline.raft.runtime.exec.ExceptionRedactor;

/// Reports that a batch failed on stored data that does not decode. Dropping or rejecting the
/// command would not help, because the row stays in the state.

public final class UndecodableRowException extends IllegalStateException
    implements ExceptionRedactor.SafeMessage {
  public static final String REMEDY =
      "run the version that wrote the row, which after a rollback is the newer one. If no version"
          + " decodes it, fix the codec; see docs/operations/failing-command.md#undecodable-row";

  private static final long serialVersionUID = 1;

  /// Creates an exception for the described table, with the codec's exception as its cause.
  public UndecodableRowException(String table, Throwable cause) {
    super(
        "a stored key or value of "
            + table
            + " does not decode: "
            + ExceptionRedactor.redact(cause),
        cause);
  }
}
