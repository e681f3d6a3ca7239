package io.bowline.raft;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The result of an operation on several groups or several hosts.
 *
 * @param problems an error message for each group or host on which the operation is not known to
 *     have succeeded; it is safe to retry
 * @param <K> the type of the group or host ID
 */
public record GroupsOutcome<K>(Map<K, String> problems) {
  /**
   * Returns whether the operation succeeded everywhere.
   *
   * @return true if there are no problems
   */
  public boolean isDone() {
    return problems.isEmpty();
  }

  /** Combines the individual results. Each is an error message, or an empty string for success. */
  static <K extends Comparable<K>> CompletableFuture<GroupsOutcome<K>> of(
      Map<K, CompletableFuture<String>> all, Executor callbacks) {
    return CompletableFuture.allOf(all.values().toArray(new CompletableFuture<?>[0]))
        .thenApplyAsync(
            ended -> {
              Map<K, String> problems = new TreeMap<>();
              all.forEach((key, problem) -> problems.put(key, problem.join()));
              problems.values().removeIf(String::isEmpty);
              return new GroupsOutcome<>(Collections.unmodifiableMap(problems));
            },
            callbacks);
  }
}
