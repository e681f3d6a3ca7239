package io.bowline.raft;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Delivers the progress and result of an operation on a whole host to the callback executor. */
record HostCallbacks(RaftHost host, String operation) {
  private static final GuardedLogger LOG = GuardedLogger.of(RaftHost.class);

  /** Returns the application's future. {@code onEnd} runs when it completes or is cancelled. */
  <T> CompletableFuture<T> deliver(CompletableFuture<T> internal, Runnable onEnd) {
    CompletableFuture<T> result = new CompletableFuture<>();
    CompletableFuture<?> unused = internal.thenAccept(last -> run(() -> result.complete(last)));
    unused = result.whenComplete((last, cancelled) -> onEnd.run());
    return result;
  }

  void run(Runnable callback) {
    Runnable guarded =
        () -> {
          Throwable failure = UserCodeGuard.attempt(callback);
          if (failure != null) {
            LOG.withContext(host.node(), null)
                .warn(failure, "the progress listener of " + operation + " threw");
          }
        };
    Executor callbacks = host.environment().executor(NodeEnvironment.Stage.CALLBACK);
    // A closed host has no threads, and the application's executor may reject the task.
    if (host.services.replacements.isStopped()
        || UserCodeGuard.attempt(() -> callbacks.execute(guarded)) != null) {
      guarded.run();
    }
  }
}
