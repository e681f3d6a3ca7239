package io.bowline.raft;

import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.model.FoundingId;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// The result of an operation on several groups or several hosts.
///
/// @param problems an error message for each group or host on which the operation is not known to
///   have succeeded; it is safe to retry
/// @param existing the group's bootstrap ID if [GroupAdmin#create] failed because the group exists
///   and has a leader, and otherwise null. Each problem then starts with `EXISTS`
/// @param <K> the type of the group or host ID
public record GroupsOutcome<K>(Map<K, String> problems, @Nullable FoundingId existing) {
  /// Returns whether the operation succeeded everywhere.
  ///
  /// @return true if there are no problems
  public boolean isDone() {
    return problems.isEmpty();
  }

  /// Returns whether a host is known to have changed nothing, because it refused to destroy its
  /// replica or found the request stale. After any other problem, the operation may have taken
  /// effect.
  ///
  /// @param key the host ID
  /// @return false if the operation succeeded there, or may have
  public boolean isRefused(K key) {
    HostResult.Status status = HostResult.parse(problems.getOrDefault(key, "")).status();
    return status == HostResult.Status.REFUSED || status == HostResult.Status.STALE;
  }

  /// Combines the individual results.
  static <K extends Comparable<K>> CompletableFuture<GroupsOutcome<K>> of(
      Map<K, CompletableFuture<HostResult>> all, Executor callbacks) {
    return CompletableFuture.allOf(all.values().toArray(new CompletableFuture<?>[0]))
        .thenApplyAsync(
            _ -> {
              Map<K, String> problems = new TreeMap<>();
              all.forEach((key, result) -> {
                if (!result.join().isDone()) {
                  problems.put(key, result.join().text());
                }
              });
              return new GroupsOutcome<>(Collections.unmodifiableMap(problems), null);
            },
            callbacks);
  }
}
