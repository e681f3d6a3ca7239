package io.bowline.raft;

import static io.bowline.raft.runtime.exec.NodeEnvironment.Stage.LIFECYCLE;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.runtime.service.LeaderService;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Starts and closes one [LeaderTask] of one node.
///
/// Each iteration compares the current run with the node's leadership and takes one step to make
/// them agree. No events are queued, so a slow task skips the terms that it missed. Each task has
/// its own runner, so neither a blocked listener nor another task can keep it from being closed.
///
/// Iterations run one at a time on the lifecycle pool, where no callback can delay them. Other
/// threads only set volatile fields and wake the runner.
final class LeaderTaskRunner<C, R> extends Actor implements LeaderService {
  private static final long SECOND = 1_000_000_000L;
  private static final int INTERRUPTS_BEFORE_WARNING = 10;

  /// The leadership of one term, as one run sees it.
  record Term<C, R>(
      RaftNode<C, R> node,
      long fencingToken,
      GuardedEnvironment environment,
      CompletableFuture<Throwable> failure)
      implements Leadership<C, R>, BuiltInCommand.Proposer {
    @Override
    public boolean isActive() {
      return !failure.isDone() && node.runtime().leads(fencingToken);
    }

    @Override
    public void fail(Throwable cause) {
      failure.complete(Objects.requireNonNull(cause, "cause"));
    }

    @Override
    public CompletableFuture<Outcome<R>> propose(C command) {
      return node.proposeInTerm(command, fencingToken, false);
    }

    @Override
    public CompletableFuture<Outcome<R>> proposeBuiltIn(BuiltInCommand command) {
      return node.proposeBuiltIn(command, fencingToken);
    }
  }

  private final RaftNode<C, R> node;
  private final LeaderTask<C, R> task;

  /// Names the task in the node's status, by its position among the group's tasks.
  private final String name;

  private final GuardedEnvironment environment;
  private final UserCodeGuard guard;
  private final CompletableFuture<@Nullable Void> stopped = new CompletableFuture<>();

  /// The latest term in which the node, as the leader, applied an entry of that term.
  private volatile long readyTerm;

  /// The term of [#run], or 0 if there is no run.
  private volatile long runTerm;

  /// Whether a closed run's thread has yet to exit.
  private volatile boolean awaitsThread;

  /// The term in which a failed run waits for its retry, or 0.
  private volatile long delayedTerm;

  /// The term whose failed run the node's status shows, or 0.
  private volatile long failedTerm;

  /// Completes if the latest run reports a failure.
  private volatile CompletableFuture<Throwable> runFailure = new CompletableFuture<>();

  private volatile boolean stopping;
  private volatile Runnable cancelRetry = () -> {};
  private volatile Runnable cancelTimer = () -> {};
  private @Nullable AutoCloseable run;

  LeaderTaskRunner(
      RaftNode<C, R> node, LeaderTask<C, R> task, int number, GuardedEnvironment environment) {
    super(lifecyclePool(environment));
    this.node = node;
    this.task = task;
    this.name = "#" + number;
    this.environment = environment;
    this.guard = node.runtime().guard();
  }

  private static Executor lifecyclePool(GuardedEnvironment environment) {
    return step ->
        environment
            .executor(LIFECYCLE)
            .execute(() -> environment.guard().call("a leader task", step));
  }

  /// Completes after the node has stopped and the last run has ended.
  CompletableFuture<@Nullable Void> stopped() {
    return stopped;
  }

  @Override
  public void onBatchApplied(long term) {
    if (term != readyTerm) {
      readyTerm = term;
      wake();
    }
  }

  @Override
  public void onRoleChanged() {
    if (readyTerm != 0) {
      wake();
    }
  }

  @Override
  public void stop() {
    stopping = true;
    wake();
  }

  /// The term for which a run should exist now, or 0.
  private long wantedTerm() {
    long term = readyTerm;
    return term != delayedTerm && node.runtime().leads(term) ? term : 0;
  }

  @Override
  public boolean hasWork() {
    return !awaitsThread
        && (runTerm != wantedTerm()
            || (runTerm != 0 && runFailure.isDone())
            || isFailureOutdated()
            || (stopping && !stopped.isDone()));
  }

  private boolean isFailureOutdated() {
    long term = failedTerm;
    return term != 0 && (runTerm != 0 || !node.runtime().leads(term));
  }

  @Override
  public void runIteration() {
    if (awaitsThread) {
      return;
    }
    // Read this first: a node that is stopping leads no term, so no run starts after the last step.
    boolean isLastStep = stopping;
    long wanted = wantedTerm();
    if (run != null && runTerm != wanted) {
      close(run);
    } else if (run != null && runFailure.isDone()) {
      close(run);
      retryLater(wanted, "a leader task failed; restarting it in a second", runFailure.join());
    } else if (run == null && wanted != 0) {
      start(wanted);
    } else if (isLastStep) {
      cancelRetry.run();
      stopped.complete(null);
    }
    if (isFailureOutdated()) {
      failedTerm = 0;
      guard.failures().clear(Work.LEADER_TASK, name);
    }
  }

  private void start(long term) {
    cancelRetry.run();
    runFailure = new CompletableFuture<>();
    CompletableFuture<?> _ = runFailure.thenRun(this::wake);
    try {
      run =
          Objects.requireNonNull(
              task.start(new Term<>(node, term, environment, runFailure)),
              "LeaderTask.start returned null. Return an AutoCloseable that ends the run");
      runTerm = term;
    } catch (Exception | Error e) {
      runFailure.complete(e);
      retryLater(term, "a leader task failed to start; retrying every second", e);
    }
  }

  private void retryLater(long term, String warning, Throwable cause) {
    delayedTerm = term;
    failedTerm = term;
    guard.failures().record(Work.LEADER_TASK, name, ExceptionRedactor.redact(cause));
    cancelRetry = environment.schedule(environment.nanoTime() + SECOND, this::allowRetry);
    guard.reportFailure(warning, cause);
  }

  private void allowRetry() {
    delayedTerm = 0;
    wake();
  }

  private void close(AutoCloseable ending) {
    run = null;
    runTerm = 0;
    try {
      ending.close();
    } catch (Exception | Error e) {
      guard.reportException("closing a leader task", e);
    }
    if (ending instanceof ThreadLeaderTask<?, ?>.Run threaded) {
      awaitsThread = true;
      interruptLater(threaded, 1);
      CompletableFuture<?> _ = threaded.exited.thenRun(this::onThreadExited);
    }
  }

  /// Repeats the interrupt, because libraries and codecs sometimes swallow one.
  private synchronized void interruptLater(ThreadLeaderTask<?, ?>.Run threaded, int seconds) {
    if (threaded.exited.isDone()) {
      return;
    }
    cancelTimer =
        environment.schedule(
            environment.nanoTime() + SECOND,
            () -> {
              if (seconds == INTERRUPTS_BEFORE_WARNING) {
                reportBlocked(threaded);
              }
              // Interrupting closes the thread's channel, which may block, so avoid the timer
              // thread.
              environment.executor(LIFECYCLE).execute(threaded::close);
              interruptLater(threaded, seconds + 1);
            });
  }

  private void reportBlocked(ThreadLeaderTask<?, ?>.Run threaded) {
    Thread thread = threaded.thread;
    guard.failures().record(Work.LEADER_TASK, name, thread.getName() + " ignores its interrupt");
    CompletableFuture<?> _ =
        threaded.exited.thenRun(() -> guard.failures().clear(Work.LEADER_TASK, name));
    Throwable stack = new Throwable("the stack of thread " + thread.getName());
    stack.setStackTrace(thread.getStackTrace());
    guard.reportFailure(
        "leader task '"
            + thread.getName()
            + "' has ignored its interrupt for "
            + INTERRUPTS_BEFORE_WARNING
            + " s. Until it returns, this node cannot restart it or finish closing",
        stack);
  }

  private void onThreadExited() {
    synchronized (this) {
      cancelTimer.run();
    }
    awaitsThread = false;
    wake();
  }

  @Override
  public void onFailure(Throwable cause) {
    guard.reportException("a leader task", cause);
  }
}
