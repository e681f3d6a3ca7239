package io.bowline.raft.host.request;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.ExceptionRedactor.SafeMessage;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.util.concurrent.CancellationException;

/// Turns an exception from the application's code into a refusal. Fatal JVM errors are rethrown,
/// except for a query's lack of memory.
public final class UserCodeRefusals {
  /// The limit that [Rejection] documents.
  private static final int MAX_REJECTION_BYTES = 1_024;

  /// An exception's message can quote a whole request.
  private static final int MAX_FAILURE_BYTES = 16_384;

  private UserCodeRefusals() {}

  /// Returns the refusal for a command that the codec failed to encode.
  public static Refusal encodeFailure(Throwable thrown) {
    return failure("the codec threw on encode: ", thrown);
  }

  /// Returns the refusal for a command that the codec failed to decode.
  static Refusal decodeFailure(Throwable thrown) {
    return failure("the codec cannot decode the command: ", thrown);
  }

  /// Returns the refusal for a query that threw. The failure affects only that read. A storage
  /// error is this replica's fault, so the caller should ask another member.
  static Refusal queryFailure(NodeRuntime runtime, Throwable thrown) {
    if (thrown instanceof OutOfMemoryError) {
      // A query changes no state. After any other refusal, the client would take it to the next
      // member.
      String reason =
          "the read ran out of memory (" + thrown.getMessage() + "): read the data in pages";
      runtime
          .guard()
          .reportFailure(
              "a query was refused for lack of memory", new IllegalStateException(reason));
      return new Refusal.Invalid(reason);
    }
    if (runtime.store().onReadFailed(thrown)) {
      return new Refusal.Unconfirmed(
          "this replica cannot read its database: " + ExceptionRedactor.redact(thrown));
    }
    return thrown instanceof Rejection
        ? new Refusal.Invalid(truncate(String.valueOf(thrown.getMessage()), MAX_REJECTION_BYTES))
        : handlerFailure(runtime, "the query", thrown);
  }

  /// Returns the refusal for code that can see stored data, and logs what the refusal omits.
  static Refusal handlerFailure(NodeRuntime runtime, String source, Throwable thrown) {
    if (thrown instanceof Error error && UserCodeGuard.isFatal(error)) {
      throw error;
    }
    // A scan throws CancellationException once nobody waits for its read.
    if (!(thrown instanceof SafeMessage || thrown instanceof CancellationException)) {
      // Each message is throttled separately, so a frequent exception hides no other kind.
      runtime.guard().reportFailure(source + " threw " + thrown.getClass().getName(), thrown);
    }
    String reason = source + " threw " + ExceptionRedactor.redact(thrown);
    return new Refusal.Invalid(truncate(reason, MAX_FAILURE_BYTES));
  }

  static Refusal failure(String prefix, Throwable thrown) {
    if (thrown instanceof Error error && UserCodeGuard.isFatal(error)) {
      throw error;
    }
    return new Refusal.Invalid(truncate(prefix + thrown, MAX_FAILURE_BYTES));
  }

  /// Returns the leading whole characters that fit into `maxBytes` of UTF-8.
  private static String truncate(String text, int maxBytes) {
    CharBuffer characters = CharBuffer.wrap(text);
    UTF_8
        .newEncoder()
        .onMalformedInput(CodingErrorAction.REPLACE)
        .encode(characters, ByteBuffer.allocate(maxBytes), true);
    return text.substring(0, characters.position());
  }
}
