package io.bowline.raft;

import io.bowline.raft.model.internal.Problems;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The function with which a group's leader performs one kind of call to another system, and its
/// limits. Immutable.
///
/// ```java
/// group.performing(CHARGES.by((key, charge) -> gateway.charge(key, charge)).withMaxConcurrent(16));
/// ```
///
/// Each call is performed at least once, and in no particular order. A replica runs one attempt of
/// a call at a time, but **attempts on different hosts can overlap** after a change of leader, so
/// the other system must recognize a repeated key.
///
/// @param type the calls to perform
/// @param body makes one attempt
/// @param maxConcurrent the most attempts that run at once in one group, from 1 to 10,000. Repeated
///   attempts get at most half of these slots, but at least one
/// @param timeout the time after which an attempt is interrupted, from 100 ms to a day. An attempt
///   that ignores the interrupt keeps its slot, and its call waits for it
/// @param maxAttempts the number of failed attempts after which `fallback` applies, from 1
/// @param fallback derives the result of a call that is given up, or is null to try without end
/// @param <Q> the request type
/// @param <R> the result type
public record CallPerformer<Q, R>(
    CallType<Q, R> type,
    Body<Q, R> body,
    int maxConcurrent,
    Duration timeout,
    int maxAttempts,
    @Nullable Function<Q, R> fallback) {
  /// One attempt of a call.
  ///
  /// @param <Q> the request type
  /// @param <R> the result type
  @FunctionalInterface
  public interface Body<Q, R> {
    /// Calls the other system. It runs on a virtual thread of its own, and may block. The thread is
    /// interrupted at the timeout, and when the node stops leading.
    ///
    /// @param key the idempotency key, which is the same in every attempt
    /// @param request the request that the handler stored
    /// @return the other system's final answer, also if that is a refusal. If it is null, too large
    ///   for a command or fails in its codec, the call stays pending until the leader changes
    /// @throws Exception leads to another attempt, and so does an `Error`. The delay is between
    ///   half and all of a back-off that doubles from 1 s to 64 s, unless a [RetryAfterException]
    ///   names it
    R perform(String key, Q request) throws Exception;
  }

  /// Creates a performer. [CallType#by] supplies the default limits.
  ///
  /// @param type not null
  /// @param body not null
  /// @param maxConcurrent from 1 to 10,000
  /// @param timeout from 100 ms to a day
  /// @param maxAttempts 1 or more
  /// @param fallback may be null
  /// @throws io.bowline.raft.model.ConfigException if a value is invalid
  public CallPerformer {
    Problems problems = new Problems("CallPerformer");
    problems.given("type", type, "pass the call table");
    problems.given("body", body, "pass the function that performs a call");
    problems.within("maxConcurrent", maxConcurrent, 1, 10_000);
    problems.within("timeout", timeout, Duration.ofMillis(100), Duration.ofDays(1));
    problems.within("maxAttempts", maxAttempts, 1, Integer.MAX_VALUE);
    problems.throwIfAny();
  }

  /// Returns a copy with another bound on concurrent attempts.
  ///
  /// @param attempts from 1 to 10,000
  /// @return the copy
  public CallPerformer<Q, R> withMaxConcurrent(int attempts) {
    return new CallPerformer<>(type, body, attempts, timeout, maxAttempts, fallback);
  }

  /// Returns a copy with another time limit for each attempt.
  ///
  /// @param limit from 100 ms to a day
  /// @return the copy
  public CallPerformer<Q, R> withTimeout(Duration limit) {
    return new CallPerformer<>(type, body, maxConcurrent, limit, maxAttempts, fallback);
  }

  /// Returns a copy that gives a call up after a number of failed attempts. The call's handler then
  /// gets the derived result like any other. **Such a call may have had its effect,** so the result
  /// should say "unknown", and not "failed".
  ///
  /// @param failedAttempts 1 or more. An attempt that a change of leader cuts off may not be
  ///   counted, so the function can run more often
  /// @param result derives the result from the request, on the last attempt's thread. It must
  ///   neither throw nor return null
  /// @return the copy
  public CallPerformer<Q, R> givingUpAfter(int failedAttempts, Function<Q, R> result) {
    return new CallPerformer<>(
        type,
        body,
        maxConcurrent,
        timeout,
        failedAttempts,
        Objects.requireNonNull(result, "result"));
  }
}
