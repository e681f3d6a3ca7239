package io.bowline.raft.host;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// Delivers the progress and result of an operation on a whole host to the callback executor.
public record HostCallbacks(
    GuardedLogger log,
    NodeEnvironment environment,
    BooleanSupplier isHostClosed,
    String operation) {
  private static final long START_TIMEOUT_NANOS = 250_000_000L;

  /// Returns the application's future. `onEnd` runs when it completes or is cancelled.
  public <T> CompletableFuture<T> deliver(CompletableFuture<T> internal, Runnable onEnd) {
    CompletableFuture<T> result = new CompletableFuture<>();
    var _ = internal.thenAccept(last -> run(() -> result.complete(last)));
    var _ = result.whenComplete((_, _) -> onEnd.run());
    return result;
  }

  public void run(Runnable callback) {
    Runnable guarded =
        () -> {
          Throwable failure = UserCodeGuard.attempt(callback);
          if (failure != null) {
            log.warn(failure, "the progress listener of " + operation + " threw");
          }
        };
    // A closed host has no threads.
    if (isHostClosed.getAsBoolean()) {
      guarded.run();
    } else {
      executor(environment).execute(guarded);
    }
  }

  /// Returns the callback executor with a fallback: if it rejects a task, or has not started the
  /// task after [#START_TIMEOUT_NANOS], another thread runs the task.
  public static Executor executor(NodeEnvironment environment) {
    return task -> {
      AtomicBoolean started = new AtomicBoolean();
      Runnable once =
          () -> {
            if (started.compareAndSet(false, true)) {
              task.run();
            }
          };
      Runnable cancel =
          environment.schedule(
              environment.nanoTime() + START_TIMEOUT_NANOS,
              () -> environment.spareCallbackExecutor().execute(once));
      Runnable onTime =
          () -> {
            cancel.run();
            once.run();
          };
      Executor callbacks = environment.executor(NodeEnvironment.Stage.CALLBACK);
      if (UserCodeGuard.attempt(() -> callbacks.execute(onTime)) != null) {
        onTime.run();
      }
    };
  }
}
