package io.bowline.raft;

import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.call.AttemptResult;
import io.bowline.raft.runtime.call.AttemptResult.Answered;
import io.bowline.raft.runtime.call.AttemptResult.Failed;
import io.bowline.raft.runtime.call.AttemptResult.Unusable;
import io.bowline.raft.runtime.call.CallDispatcher;
import io.bowline.raft.runtime.call.CallStore.ReadyCall;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Presents an application's [CallPerformer] to the runtime.
record CallPerformerAdapter<Q, R>(CallPerformer<Q, R> performer)
    implements CallDispatcher.Performer {
  @Override
  public String table() {
    return performer.type().name();
  }

  @Override
  public int maxConcurrent() {
    return performer.maxConcurrent();
  }

  @Override
  public Duration timeout() {
    return performer.timeout();
  }

  @Override
  public OptionalInt requestedDelayMillis(Throwable failure) {
    RetryAfterException named = CauseChain.find(failure, RetryAfterException.class);
    return named == null ? OptionalInt.empty() : OptionalInt.of(named.delayMillis());
  }

  @Override
  public AttemptResult attempt(Supplier<ReadyCall> call) {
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

  private static <T> AttemptResult encode(
      Codec<T> codec, Callable<@Nullable T> source, @Nullable Throwable failure) {
    try {
      T result = source.call();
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
