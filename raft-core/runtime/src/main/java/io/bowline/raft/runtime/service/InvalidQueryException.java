package io.bowline.raft.runtime.service;

import io.bowline.raft.runtime.exec.ExceptionRedactor;

/// Reports that a state machine cannot answer a query. The caller sees the message.

public final class InvalidQueryException extends UnsupportedOperationException
    implements ExceptionRedactor.SafeMessage {
  private static final long serialVersionUID = 1;

  public InvalidQueryException(String reason) {
    super(reason);
  }
}
