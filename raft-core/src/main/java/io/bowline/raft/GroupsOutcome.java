package io.bowline.raft;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The end of one piece of work on several groups, or on several hosts.
 *
 * @param problems for each that is not known to be done, why; to ask again does no harm
 * @param <K> a group or a host
 */
public record GroupsOutcome<K>(Map<K, String> problems) {
  /**
   * Whether all are done.
   *
   * @return true if there is no problem
   */
  public boolean isDone() {
    return problems.isEmpty();
  }

  /** When all have ended; each with its problem, which is empty if it is done. */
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
