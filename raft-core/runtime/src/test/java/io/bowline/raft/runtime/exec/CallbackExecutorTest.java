package io.bowline.raft.runtime.exec;

import static io.bowline.raft.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests that user callbacks run in order, and that a blocked callback does not stall the others.
class CallbackExecutorTest {
  private @Nullable RealEnvironment environment;

  @AfterEach
  void close() {
    if (environment != null) {
      environment.close();
    }
  }

  private GuardedEnvironment newEnvironment(@Nullable Executor given) {
    environment = new RealEnvironment("n1", given);
    return new GuardedEnvironment(environment, GroupId.of("g"), NodeId.of("n1"));
  }

  private static Executor callbacks(GuardedEnvironment guarded) {
    return guarded.executor(NodeEnvironment.Stage.CALLBACK);
  }

  /// Order is tested in virtual time, because a busy machine can make any callback look blocked.
  private static CallbackExecutor inVirtualTime(ManualEnvironment time, Executor given) {
    GuardedEnvironment guarded = new GuardedEnvironment(time, GroupId.of("g"), NodeId.of("n1"));
    return new CallbackExecutor(time, given, guarded.guard());
  }

  @Test
  void callbacksRunInOrderDespiteExceptions() {
    ManualEnvironment time = new ManualEnvironment();
    Executor callbacks = inVirtualTime(time, time.executor(NodeEnvironment.Stage.CALLBACK));
    List<Integer> order = new ArrayList<>();

    for (int i = 0; i < 1_000; i++) {
      int number = i;
      callbacks.execute(() -> {
        order.add(number);
        throw new AssertionError("callback " + number);
      });
    }

    time.run();
    assertThat(order).hasSize(1_000).isSorted();
  }

  @Test
  void callbackBlockedOnLaterCallbackDoesNotDeadlock() {
    Executor callbacks = callbacks(newEnvironment(null));
    CompletableFuture<String> inner = new CompletableFuture<>();
    CompletableFuture<String> outer = new CompletableFuture<>();

    callbacks.execute(() -> outer.complete(inner.join()));
    callbacks.execute(() -> inner.complete("inner"));

    assertThat(outer.orTimeout(60, SECONDS).join()).isEqualTo("inner");
  }

  @Test
  void manyBlockedCallbacksAllComplete() {
    Executor callbacks = callbacks(newEnvironment(null));
    int waiters = 100;
    List<CompletableFuture<String>> inner = new CopyOnWriteArrayList<>();
    List<CompletableFuture<String>> outer = new CopyOnWriteArrayList<>();
    for (int i = 0; i < waiters; i++) {
      CompletableFuture<String> wanted = new CompletableFuture<>();
      CompletableFuture<String> result = new CompletableFuture<>();
      inner.add(wanted);
      outer.add(result);
      callbacks.execute(() -> result.complete(wanted.join()));
    }

    inner.forEach(wanted -> callbacks.execute(() -> wanted.complete("inner")));

    for (CompletableFuture<String> result : outer) {
      assertThat(result.orTimeout(60, SECONDS).join()).isEqualTo("inner");
    }
  }

  @Test
  void burstOfCallbacksStartsAlthoughEachOneBlocks() throws InterruptedException {
    Executor callbacks = callbacks(newEnvironment(null));
    CountDownLatch started = new CountDownLatch(300);
    CompletableFuture<Boolean> released = new CompletableFuture<>();

    for (long i = started.getCount(); i > 0; i--) {
      callbacks.execute(() -> {
        started.countDown();
        released.join();
      });
    }

    boolean allStarted = started.await(60, SECONDS);
    released.complete(true);
    assertThat(allStarted).isTrue();
  }

  @Test
  void blockedSingleThreadExecutorDoesNotDeadlock() {
    StageExecutor one = new StageExecutor("embedder", 1);
    Executor callbacks = callbacks(newEnvironment(one));
    CompletableFuture<String> inner = new CompletableFuture<>();
    CompletableFuture<String> outer = new CompletableFuture<>();

    callbacks.execute(() -> outer.complete(inner.join()));
    callbacks.execute(() -> inner.complete("inner"));

    assertThat(outer.orTimeout(60, SECONDS).join()).isEqualTo("inner");
    one.close();
  }

  @Test
  void callbackRunsEvenIfExecutorRejectsOrDropsIt() {
    for (Executor bad :
        List.<Executor>of(
            _ -> {
              throw new RejectedExecutionException("full");
            },
            _ -> {
              throw new NoClassDefFoundError("gone");
            },
            _ -> {})) {
      CompletableFuture<String> result = new CompletableFuture<>();
      Executor callbacks = callbacks(newEnvironment(bad));

      callbacks.execute(() -> result.complete("told"));

      assertThat(result.orTimeout(60, SECONDS).join()).isEqualTo("told");
    }
  }

  @Test
  void callbacksKeepTheirOrderIfTheExecutorIsLate() {
    ManualEnvironment time = new ManualEnvironment();
    Executor callbacks = inVirtualTime(time, _ -> {});
    List<Integer> order = new ArrayList<>();

    for (int i = 0; i < 1_000; i++) {
      int number = i;
      callbacks.execute(() -> order.add(number));
    }

    time.advance(CallbackExecutor.STUCK_NANOS);
    assertThat(order).hasSize(1_000).isSorted();
  }

  @Test
  void preservesInterruptStatusOfThread() {
    Executor callbacks = callbacks(newEnvironment(Runnable::run));
    callbacks.execute(() -> Thread.currentThread().interrupt());
    assertThat(Thread.currentThread().isInterrupted()).as("interrupt set by a callback").isFalse();

    Thread.currentThread().interrupt();
    callbacks.execute(() -> {});

    assertThat(Thread.interrupted()).as("interrupt set before the callback").isTrue();
  }

  @Test
  void noTasksRemainAfterCallbacksFinish() {
    GuardedEnvironment guarded = newEnvironment(null);
    CompletableFuture<String> result = new CompletableFuture<>();

    callbacks(guarded).execute(() -> result.complete("told"));

    result.orTimeout(60, SECONDS).join();
    await().until(() -> guarded.outstandingTasks() == 0);
  }

  @Test
  void rejectedStageTaskIsRetried() {
    RealEnvironment real = new RealEnvironment("n1", null);
    environment = real;
    List<String> asked = new CopyOnWriteArrayList<>();
    NodeEnvironment refusesOnce =
        new ForwardingEnvironment(real) {
          @Override
          public Executor executor(Stage stage) {
            Executor executor = super.executor(stage);
            return task -> {
              asked.add("asked");
              if (asked.size() == 1) {
                throw new RejectedExecutionException("once");
              }
              executor.execute(task);
            };
          }
        };
    GuardedEnvironment guarded =
        new GuardedEnvironment(refusesOnce, GroupId.of("g"), NodeId.of("n1"));
    CompletableFuture<String> ran = new CompletableFuture<>();

    guarded.executor(NodeEnvironment.Stage.LOG).execute(() -> ran.complete("ran"));

    assertThat(ran.orTimeout(60, SECONDS).join()).isEqualTo("ran");
  }
}
