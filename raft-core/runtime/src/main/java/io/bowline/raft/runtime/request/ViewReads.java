package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Runs the reads whose handlers use a point-in-time view, so that they do not hold up writes.
///
/// 1. The apply stage opens the view once the read's index is applied and fewer than 16 views are
///    open. The view therefore shows at least the state that the read mode requires.
/// 2. The `READ` executor calls the handler, unless the read is cancelled by then.
/// 3. The same task closes the view, delivers the result and releases the admission capacity.
///
/// Only that task closes a view, because closing a native view under its reader can crash the JVM.
/// A restore or a close calls [#cancelAll] and waits. The result of a cancelled handler may be
/// partial, so it is never delivered.
///
/// Thread-safe. User code never runs under this object's lock.
public final class ViewReads {
  static final int MAX_OPEN_VIEWS = 16;

  /// Leaves most of the limit on waiting reads to those that need no view.
  static final int MAX_WAITING_SCANS = 1024;

  private static final Refusal ABANDONED =
      new Refusal.TimedOut("the read on a view did not finish before its deadline");

  private final GuardedEnvironment environment;
  private final AdmissionControl admission;
  private final Runnable onViewClosed;

  /// The reads that wait for a view. Confined to the apply stage.
  final FairReadQueue waiting = new FairReadQueue();

  /// The reads whose views are not closed yet. Guarded by this.
  private final List<Read> open = new ArrayList<>(0);

  /// The actions that wait until [#open] is empty. Guarded by this.
  private final List<Runnable> whenClosed = new ArrayList<>(0);

  private volatile boolean draining;

  public ViewReads(
      GuardedEnvironment environment, AdmissionControl admission, Runnable onViewClosed) {
    this.environment = environment;
    this.admission = admission;
    this.onViewClosed = onViewClosed;
  }

  /// Queues a read until a view is free. On the apply stage.
  void add(Query query, CompletionBatch outcomes) {
    if (!query.isWatch && waiting.others.size() >= MAX_WAITING_SCANS) {
      shed(query, outcomes);
    } else {
      waiting.add(query);
    }
  }

  private void shed(Query query, CompletionBatch outcomes) {
    if (query.tryStart()) {
      Refusal refusal =
          new Refusal.Overloaded("open views", MAX_OPEN_VIEWS, openViews() + waiting.others.size());
      outcomes.finish(query, () -> query.refused(refusal));
    }
    outcomes.settle(query);
  }

  /// Opens views for waiting reads, and queues their handlers. On the apply stage.
  void startWaiting(long lastApplied, CompletionBatch outcomes) {
    for (int free = MAX_OPEN_VIEWS - openViews(); free > 0 && !waiting.isEmpty(); ) {
      Query query = waiting.remove();
      long now = environment.nanoTime();
      // Under overload, every scan would otherwise start just before its deadline, and none finish.
      boolean isLate = now - query.queuedAtNanos > query.deadlineNanos - now;
      if (isLate && !query.isWatch && waiting.others.size() >= MAX_OPEN_VIEWS) {
        shed(query, outcomes);
        continue;
      } else if (!query.tryStart()) {
        outcomes.settle(query);
        continue;
      }
      free--;
      Read read = new Read(query, Objects.requireNonNull(query.view()), lastApplied);
      query.onStarted();
      read.call.open(read::isCancelled);
      UserCodeGuard.clearInterrupt("the state machine's query");
      synchronized (this) {
        open.add(read);
      }
      environment.executor(Stage.READ).execute(read);
    }
  }

  public synchronized int openViews() {
    return open.size();
  }

  /// Whether [#cancelAll] is waiting for a handler to return.
  public boolean isDraining() {
    return draining;
  }

  /// Refuses all reads in progress, and runs the action once their views are closed. Called by the
  /// apply stage, or after it has stopped.
  public void cancelAll(Refusal refusal, Runnable then) {
    List<Read> reads;
    synchronized (this) {
      reads = List.copyOf(open);
      draining = !reads.isEmpty();
      if (draining) {
        whenClosed.add(then);
      }
    }
    if (reads.isEmpty()) {
      then.run();
    }
    for (Read read : reads) {
      read.cancel(refusal);
    }
  }

  /// Forgets a read, and returns the actions that waited for the last view to close.
  private synchronized List<Runnable> onClosed(Read read) {
    open.remove(read);
    if (!open.isEmpty() || !draining) {
      return List.of();
    }
    List<Runnable> actions = List.copyOf(whenClosed);
    whenClosed.clear();
    draining = false;
    return actions;
  }

  private final class Read implements Runnable {
    private final Query query;
    private final ViewCall<?, ?> call;
    private final long index;
    private final AtomicBoolean started = new AtomicBoolean();
    private final AtomicBoolean decided = new AtomicBoolean();

    Read(Query query, ViewCall<?, ?> call, long index) {
      this.query = query;
      this.call = call;
      this.index = index;
    }

    boolean isCancelled() {
      return decided.get() || query.isAbandoned(environment.nanoTime());
    }

    void cancel(Refusal refusal) {
      if (decided.compareAndSet(false, true)) {
        CompletionBatch outcomes = new CompletionBatch(admission);
        outcomes.finish(query, () -> query.refused(refusal));
        outcomes.deliver(environment.executor(Stage.CALLBACK));
      }
      if (!started.get()) {
        // Only the view is left to close, which need not wait for the scans of other groups.
        environment.executor(Stage.APPLY).execute(this);
      }
    }

    @Override
    public void run() {
      if (!started.compareAndSet(false, true)) {
        return;
      }
      Query.Answer answer = callHandler();
      Runnable delivery =
          answer == null || isCancelled() ? () -> query.refused(ABANDONED) : answer.delivery();
      closeView();
      List<Runnable> unblocked = onClosed(this);
      try {
        CompletionBatch outcomes = new CompletionBatch(admission);
        if (decided.compareAndSet(false, true)) {
          outcomes.finish(query, delivery);
        }
        outcomes.settle(query);
        outcomes.deliver(environment.executor(Stage.CALLBACK));
      } finally {
        onViewClosed.run();
        unblocked.forEach(Runnable::run);
      }
    }

    private Query.@Nullable Answer callHandler() {
      try {
        return isCancelled() ? null : query.run(index);
      } catch (Throwable fatal) {
        environment.guard().reportException("a read on a view", fatal);
        return null;
      }
    }

    private void closeView() {
      try {
        call.close();
      } catch (Throwable e) {
        environment.guard().reportException("closing the view of a read", e);
      } finally {
        UserCodeGuard.clearInterrupt("a read on a view");
      }
    }
  }
}
