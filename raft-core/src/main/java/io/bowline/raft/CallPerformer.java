package io.bowline.raft;

import io.bowline.raft.model.internal.Problems;
import java.time.Duration;

/// The function with which a group's leader performs one kind of call to another system, and its
/// limits. Immutable.
///
/// ```java
/// group.performing(CHARGES.by((key, charge) -> gateway.charge(key, charge)).withMaxConcurrent(16));
/// ```
///
/// Each call is performed at least once, and in no particular order. **Attempts of one call can
/// overlap,** also on different hosts, so the other system must recognize a repeated key.
///
/// @param type the calls to perform
/// @param body makes one attempt
/// @param maxConcurrent the most attempts that run at once in one group, from 1 to 10,000
/// @param timeout the time after which an attempt counts as failed and is interrupted, from 100 ms
///   to a day. An attempt that ignores the interrupt still counts towards `maxConcurrent`
/// @param <Q> the request type
/// @param <R> the result type
public record CallPerformer<Q, R>(
    CallType<Q, R> type, Body<Q, R> body, int maxConcurrent, Duration timeout) {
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
    /// @return the other system's final answer, also if that is a refusal; not null
    /// @throws Exception leads to another attempt, after a delay that doubles from 1 s to 64 s
    R perform(String key, Q request) throws Exception;
  }

  /// Creates a performer. [CallType#by] supplies the default limits.
  ///
  /// @param type not null
  /// @param body not null
  /// @param maxConcurrent from 1 to 10,000
  /// @param timeout from 100 ms to a day
  /// @throws io.bowline.raft.model.ConfigException if a value is invalid
  public CallPerformer {
    Problems problems = new Problems("CallPerformer");
    problems.given("type", type, "pass the call table");
    problems.given("body", body, "pass the function that performs a call");
    problems.within("maxConcurrent", maxConcurrent, 1, 10_000);
    problems.within("timeout", timeout, Duration.ofMillis(100), Duration.ofDays(1));
    problems.throwIfAny();
  }

  /// Returns a copy with another bound on concurrent attempts.
  ///
  /// @param attempts from 1 to 10,000
  /// @return the copy
  public CallPerformer<Q, R> withMaxConcurrent(int attempts) {
    return new CallPerformer<>(type, body, attempts, timeout);
  }

  /// Returns a copy with another time limit for each attempt.
  ///
  /// @param limit from 100 ms to a day
  /// @return the copy
  public CallPerformer<Q, R> withTimeout(Duration limit) {
    return new CallPerformer<>(type, body, maxConcurrent, limit);
  }
}
