package io.bowline.raft.runtime.exec;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.threads.DaemonThreadFactory;
import io.bowline.raft.threads.DeferredWakeups;
import io.bowline.raft.threads.ThreadDeaths;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A small pool of daemon threads for one stage, with a single FIFO queue.
///
/// A thread is started whenever queued and running tasks outnumber the threads, up to the limit. A
/// blocked task therefore delays no other task, and a single group needs only one thread. Idle
/// workers are unparked, never interrupted, because an interrupt would close the log's file
/// channel. Inside a [DeferredWakeups] scope, wakeups wait until the scope ends.
///
/// All groups of a host share the pool, so a few groups could occupy every thread. While tasks are
/// waiting, a periodic check therefore *detaches* each worker that is still running the same task
/// as at the previous check. A new thread takes its place, and it exits when the task returns.
///
/// Thread-safe.
final class StageExecutor implements Executor {
  private static final GuardedLogger LOG = GuardedLogger.of(StageExecutor.class);
  private static final int MAX_THREADS = 31;
  private static final int MAX_DETACHED_THREADS = 256;
  private static final int MAX_BATCH_TASKS = 64;

  private enum TaskState {
    NONE,
    RUNNING,
    /// The task was already running at the last check for long tasks.
    OVERDUE,
    DETACHED
  }

  /// Idle time after which a non-core thread exits.
  private static final long KEEP_ALIVE_NANOS = 20_000_000_000L;

  private final String name;
  private final int maxThreads;
  private final int coreThreads;
  private final Consumer<Thread> start;
  private final DaemonThreadFactory threadFactory;
  private final @Nullable ScaleUpCheck scaleUp;
  private final ConcurrentLinkedQueue<Runnable> queue = new ConcurrentLinkedQueue<>();

  /// The number of queued and running tasks, excluding those of detached workers.
  private final AtomicInteger outstandingTasks = new AtomicInteger();

  /// One bit per parked worker. The thread that clears another worker's bit must unpark it.
  private final AtomicInteger parkedMask = new AtomicInteger();

  private final Object workersLock = new Object();
  private final @Nullable Worker[] workers;
  private volatile int started;
  private volatile boolean closed;
  private volatile boolean batchesWakeups;

  private final AtomicInteger detachedThreads = new AtomicInteger();
  private final AtomicBoolean longTaskCheckScheduled = new AtomicBoolean();
  private volatile @Nullable Consumer<Runnable> longTaskScheduler;

  StageExecutor(String name, int maxThreads) {
    this(name, maxThreads, Thread::start);
  }

  /// Creates a pool whose threads all exit when idle, for work that is not latency-sensitive.
  static StageExecutor withoutCoreThreads(String name, int maxThreads) {
    return new StageExecutor(name, maxThreads, Thread::start, 0, null);
  }

  /// Creates a pool for tasks that are usually short. Tasks submitted in one burst (a
  /// [DeferredWakeups] scope) start out on a single thread, to save wakeups. `scheduler` runs a
  /// check after a delay, which adds a thread if tasks are still queued.
  static StageExecutor ofShortTasks(String name, int maxThreads, Consumer<Runnable> scheduler) {
    return new StageExecutor(name, maxThreads, Thread::start, 1, scheduler);
  }

  /// Creates a pool that starts its threads through `start`, which throws if the process cannot
  /// create more threads.
  StageExecutor(String name, int maxThreads, Consumer<Thread> start) {
    this(name, maxThreads, start, 1, null);
  }

  private StageExecutor(
      String name,
      int maxThreads,
      Consumer<Thread> start,
      int coreThreads,
      @Nullable Consumer<Runnable> scheduler) {
    this.scaleUp = scheduler == null ? null : new ScaleUpCheck(scheduler);
    this.coreThreads = coreThreads;
    this.start = start;
    this.name = name;
    this.threadFactory = new DaemonThreadFactory(name);
    this.maxThreads = Math.min(maxThreads, MAX_THREADS);
    this.workers = new Worker[this.maxThreads];
  }

  @Override
  public void execute(Runnable task) {
    outstandingTasks.incrementAndGet();
    queue.add(task);
    if (outstandingTasks.get() > maxThreads) {
      scheduleLongTaskCheck();
    }
    if (isResubmittingItself(task)) {
      return; // no wakeup needed: this thread polls the queue next
    }
    if (started == 0
        || !DeferredWakeups.tryDefer(scaleUp == null ? () -> activateWorker(null) : scaleUp)) {
      activateWorker(task);
    }
  }

  /// Runs a task that the caller is about to wait for. A worker of this pool runs the task itself,
  /// because all other workers may be waiting too.
  void executeAwaited(Runnable task) {
    if (Thread.currentThread() instanceof Worker own && own.belongsTo(this)) {
      task.run();
    } else {
      execute(task);
      activateWorker(null); // a deferred wakeup would happen only after the wait
    }
  }

  /// Makes a worker run the queued tasks in one [DeferredWakeups] scope, so that their messages and
  /// writes leave together. Only for tasks that never block.
  void batchWakeups() {
    batchesWakeups = true;
  }

  /// Enables the check for long tasks. `scheduler` runs each check after a delay.
  void detachLongTasks(Consumer<Runnable> scheduler) {
    longTaskScheduler = scheduler;
  }

  private void scheduleLongTaskCheck() {
    Consumer<Runnable> scheduler = longTaskScheduler;
    if (scheduler != null
        && !longTaskCheckScheduled.get()
        && longTaskCheckScheduled.compareAndSet(false, true)) {
      scheduler.accept(this::checkForLongTasks);
    }
  }

  private void checkForLongTasks() {
    synchronized (workersLock) {
      for (Worker worker : workers) {
        if (worker != null && !queue.isEmpty() && worker.tryDetach()) {
          workers[worker.slot] = null;
          started--;
          outstandingTasks.decrementAndGet();
        }
        startWorker(null);
      }
    }
    longTaskCheckScheduled.set(false);
    if (outstandingTasks.get() > started) {
      scheduleLongTaskCheck();
    }
  }

  private void activateWorker(@Nullable Runnable task) {
    if (!needsMoreThreads() || !startWorker(task)) {
      wakeOne();
    }
  }

  /// Activates one more worker, and schedules another check if tasks still outnumber active
  /// workers.
  private final class ScaleUpCheck implements Runnable {
    private final Consumer<Runnable> scheduler;
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    ScaleUpCheck(Consumer<Runnable> scheduler) {
      this.scheduler = scheduler;
    }

    @Override
    public void run() {
      if (queue.isEmpty()) {
        return;
      } else if (parkedMask.get() != 0) {
        wakeOne();
      } else {
        activateWorker(null);
      }
      int awake = started - Integer.bitCount(parkedMask.get());
      if (outstandingTasks.get() > awake && checkScheduled.compareAndSet(false, true)) {
        scheduler.accept(this::recheck);
      }
    }

    private void recheck() {
      checkScheduled.set(false);
      run();
    }
  }

  /// Whether the given task is the one running on this thread. A task resubmits itself only as its
  /// last action, so this thread is about to be free to run it again.
  @SuppressWarnings("ReferenceEquality") // compares identities
  private boolean isResubmittingItself(Runnable task) {
    return Thread.currentThread() instanceof Worker own
        && own.belongsTo(this)
        && own.running == task;
  }

  /// Whether tasks outnumber threads and the pool may grow. Rereads the task count so that, of two
  /// concurrent submitters, the later one sees both tasks.
  private boolean needsMoreThreads() {
    int wanted = outstandingTasks.get();
    if (Thread.currentThread() instanceof Worker own && own.belongsTo(this)) {
      // Do not count the caller's own task. Submitting is usually a task's last action, so its
      // thread is about to be free.
      wanted--;
    }
    return started < Math.min(wanted, maxThreads);
  }

  private void wakeOne() {
    while (true) {
      int asleep = parkedMask.get();
      if (asleep == 0) {
        // No worker is parked. The task is not missed, because every worker polls the queue again
        // before it parks.
        return;
      }
      int lowest = Integer.lowestOneBit(asleep);
      if (parkedMask.compareAndSet(asleep, asleep & ~lowest)) {
        Worker worker = workers[Integer.numberOfTrailingZeros(lowest)];
        LockSupport.unpark(worker);
        return;
      }
    }
  }

  /// Starts another thread, if there are still too few.
  private boolean startWorker(@Nullable Runnable task) {
    synchronized (workersLock) {
      if (!needsMoreThreads()) {
        return false;
      }
      int slot = 0;
      while (workers[slot] != null) {
        slot++;
      }
      Worker worker = new Worker(slot);
      workers[slot] = worker;
      started++;
      try {
        start.accept(worker);
        return true;
      } catch (Throwable e) { // out of native threads; continue with the existing ones
        workers[slot] = null;
        started--;
        onThreadStartFailed(task, e);
        return false;
      }
    }
  }

  private void onThreadStartFailed(@Nullable Runnable task, Throwable cause) {
    if (started == 0 && task != null && queue.remove(task)) {
      outstandingTasks.decrementAndGet();
      throw new RejectedExecutionException("no thread can be started for " + name, cause);
    }
    LOG.warn(cause, "cannot start an additional thread for a stage", "stage", name);
  }

  /// Lets the threads exit once the queue is empty. A task submitted later still runs, on a new
  /// thread.
  void close() {
    closed = true;
    synchronized (workersLock) {
      for (Worker worker : workers) {
        LockSupport.unpark(worker);
      }
    }
  }

  /// The number of queued and running tasks.
  int outstandingTasks() {
    return outstandingTasks.get();
  }

  /// The number of live threads.
  int threads() {
    return started;
  }

  private final class Worker extends Thread {
    private final int slot;
    private final int bit;
    private final AtomicReference<TaskState> taskState = new AtomicReference<>(TaskState.NONE);
    private boolean exited; // confined to this thread
    private @Nullable Runnable running; // confined to this thread

    Worker(int slot) {
      super(null, null, name + "-" + slot, 0, false);
      this.slot = slot;
      this.bit = 1 << slot;
      threadFactory.configure(this);
    }

    /// Marks the current task as overdue, or detaches this worker if the task is already marked.
    boolean tryDetach() {
      boolean detached =
          !taskState.compareAndSet(TaskState.RUNNING, TaskState.OVERDUE)
              && detachedThreads.get() < MAX_DETACHED_THREADS
              && taskState.compareAndSet(TaskState.OVERDUE, TaskState.DETACHED);
      if (detached) {
        detachedThreads.incrementAndGet();
      }
      return detached;
    }

    boolean belongsTo(StageExecutor executor) {
      return !exited && taskState.get() != TaskState.DETACHED && executor == StageExecutor.this;
    }

    @Override
    public void run() {
      try {
        runTasks();
      } catch (Throwable e) { // This worker keeps its slot, so its stage may never run again.
        ThreadDeaths.record();
        throw e;
      }
    }

    private void runTasks() {
      while (!exited) {
        Runnable task = queue.poll();
        if (task == null) {
          parkedMask.getAndUpdate(mask -> mask | bit);
          task = queue.poll();
          if (task == null) {
            if (closed && tryExit()) {
              return;
            }
            if (!closed && parkTimesOut() && tryExit()) {
              return;
            }
            parkedMask.getAndUpdate(mask -> mask & ~bit);
            continue;
          }
          if ((parkedMask.getAndUpdate(mask -> mask & ~bit) & bit) == 0) {
            // A submitter woke this worker, but it had already found a task. Wake another worker
            // for the submitter's task.
            wakeOne();
          }
        }
        if (batchesWakeups) {
          runBatch(task);
        } else {
          run(task);
        }
      }
    }

    private void runBatch(Runnable first) {
      try {
        DeferredWakeups.run(() -> runQueued(first));
      } catch (Throwable e) {
        LOG.error(e, "uncaught exception in a deferred wakeup", "stage", name);
      }
    }

    private void runQueued(Runnable first) {
      int count = 0;
      for (Runnable task = first;
          task != null;
          task = exited || count == MAX_BATCH_TASKS ? null : queue.poll()) {
        run(task);
        count++;
      }
    }

    private boolean parkTimesOut() {
      if (slot < coreThreads) {
        LockSupport.park(this);
        return false;
      }
      long began = System.nanoTime();
      LockSupport.parkNanos(this, KEEP_ALIVE_NANOS);
      return System.nanoTime() - began >= KEEP_ALIVE_NANOS;
    }

    private void run(Runnable task) {
      running = task;
      taskState.lazySet(TaskState.RUNNING);
      try {
        task.run();
      } catch (Throwable e) {
        LOG.error(e, "uncaught exception in a stage task", "stage", name);
      } finally {
        running = null;
        if (taskState.getAndSet(TaskState.NONE) == TaskState.DETACHED) {
          exited = true;
          detachedThreads.decrementAndGet();
          activateWorker(null); // the task may have queued work for this thread to take next
        } else {
          outstandingTasks.decrementAndGet();
        }
        UserCodeGuard.clearInterrupt(false); // do not leak an interrupt to the next task
      }
    }

    /// Removes this worker from the pool, unless another thread has just woken it.
    private boolean tryExit() {
      int asleep = parkedMask.get();
      if ((asleep & bit) == 0 || !parkedMask.compareAndSet(asleep, asleep & ~bit)) {
        return false;
      }
      synchronized (workersLock) {
        workers[slot] = null;
        started--;
      }
      exited = true;
      if (!queue.isEmpty()) {
        startWorker(null);
      }
      return true;
    }
  }
}
