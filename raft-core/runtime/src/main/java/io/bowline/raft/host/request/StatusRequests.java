package io.bowline.raft.host.request;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.runtime.NodeRuntime;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Bounds the outstanding requests for one view of a node's status. Such a request cannot be
/// refused, so callers beyond the limit share the newest outstanding future. Thread-safe.
public final class StatusRequests<T> {
  public static final int MAX_OUTSTANDING = 256;

  private final NodeRuntime runtime;
  private final Function<CoreStatus, T> view;

  // Guarded by this.
  private int outstanding;
  private @Nullable CompletableFuture<T> newest;

  public StatusRequests(NodeRuntime runtime, Function<CoreStatus, T> view) {
    this.runtime = runtime;
    this.view = view;
  }

  public CompletableFuture<T> request() {
    CompletableFuture<T> result = new CompletableFuture<>();
    synchronized (this) {
      if (outstanding >= MAX_OUTSTANDING && newest != null) {
        return newest;
      }
      outstanding++;
      newest = result;
    }
    runtime.status(core -> {
      onAnswered();
      result.complete(view.apply(core));
    });
    return result;
  }

  private synchronized void onAnswered() {
    outstanding--;
    newest = null;
  }
}
