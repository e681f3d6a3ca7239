package io.bowline.raft.grpc.internal.admin;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.threads.DaemonThreadFactory;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Queries free disk space on threads of its own, so that a hung file system cannot block admin
/// requests. At most one query per group is outstanding. Thread-safe.
final class FreeSpaceProbe implements AutoCloseable {
  static final long UNKNOWN = Long.MAX_VALUE;
  private static final int THREADS = 4;
  private static final long TIMEOUT_SECONDS = 1;

  private final Map<GroupId, CompletableFuture<Long>> outstanding = new ConcurrentHashMap<>();
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          10,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          new DaemonThreadFactory("bowline-free-space"));

  FreeSpaceProbe() {
    threads.allowCoreThreadTimeOut(true);
  }

  /// Returns the free bytes, or [#UNKNOWN] if the query fails or takes over a second.
  CompletableFuture<Long> query(GroupId group, LongSupplier usableBytes) {
    CompletableFuture<Long> result = new CompletableFuture<>();
    CompletableFuture<Long> earlier = outstanding.putIfAbsent(group, result);
    if (earlier != null) {
      return earlier;
    }
    var _ =
        CompletableFuture.supplyAsync(usableBytes::getAsLong, threads)
            .whenComplete((bytes, failure) -> {
              outstanding.remove(group);
              result.complete(failure == null ? bytes : UNKNOWN);
            });
    return result.completeOnTimeout(UNKNOWN, TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    threads.shutdown();
  }
}
