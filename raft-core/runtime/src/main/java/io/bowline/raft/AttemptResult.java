package io.bowline.raft;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.call.CallStore.ReadyCall;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// How one attempt of a call to another system has ended.
sealed interface AttemptResult {
  /// The call has a result for the log.
  ///
  /// @param failure the last failure if the performer has given up, and otherwise null
  record Answered(Payload result, @Nullable Throwable failure) implements AttemptResult {}

  /// The function has thrown, so the call is retried.
  record Failed(Throwable cause) implements AttemptResult {}

  /// The call has a result that cannot enter the log. Another attempt would repeat its effect.
  ///
  /// @param error holds none of the application's text
  record Unusable(Throwable cause, String error) implements AttemptResult {}

  /// Runs the function and the codecs on the calling thread. Never throws.
  ///
  /// @param call supplies the call, whose count of failures can grow during the attempt
  static <Q, R> AttemptResult of(CallPerformer<Q, R> performer, Supplier<ReadyCall> call) {
    Supplier<Q> request = () -> performer.type().requests().decode(call.get().request().view());
    Codec<R> codec = performer.type().results();
    try {
      R result = performer.body().perform(call.get().key(), request.get());
      return encode(codec, () -> result, null);
    } catch (Throwable failure) {
      Function<Q, R> fallback = performer.fallback();
      return fallback != null && call.get().attempt() >= performer.maxAttempts() - 1
          ? encode(codec, () -> fallback.apply(request.get()), failure)
          : new Failed(failure);
    }
  }

  private static <R> AttemptResult encode(
      Codec<R> codec, Callable<@Nullable R> source, @Nullable Throwable failure) {
    try {
      R result = source.call();
      if (result == null) {
        return ofNull("the function returned null");
      }
      Payload encoded = Payload.of(codec.encode(result));
      // In the log, a result that does not decode would halt every replica.
      return codec.decode(encoded.view()) == null
          ? ofNull("the result decodes as null")
          : new Answered(encoded, failure);
    } catch (Throwable e) {
      return new Unusable(e, "deriving or encoding it threw " + ExceptionRedactor.redact(e));
    }
  }

  private static Unusable ofNull(String error) {
    return new Unusable(new NullPointerException(error), error);
  }
}
