package io.bowline.raft.client;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.threads.StackSpaceProbe;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The client's event loop. It has no thread of its own and runs on whichever thread posts an
/// event.
///
/// One thread runs the loop at a time; other threads enqueue their events and return. A single
/// request is therefore sent on the caller's thread, and events that arrive during an iteration are
/// batched into the next one. Callbacks start only after the thread has left the loop, so they
/// cannot hold it up.
final class ClientLoop {
  private static final GuardedLogger LOG = GuardedLogger.of(ClientLoop.class);

  /// A thread that posts an event runs the event loop itself for at most this many iterations. It
  /// then hands the remaining work to the executor, so that other threads' events cannot keep it
  /// busy forever.
  private static final int MAX_INLINE_ITERATIONS = 16;

  private final ClientEnvironment environment;
  private final ClientTransport transport;
  private final @Nullable ClusterId cluster;

  /// The first dispatcher sends requests to the leader. If `readFrom` is set, a second one sends
  /// the reads that any member can serve. Both share the limits on in-flight requests.
  private final RequestDispatcher[] dispatchers;

  private final CompletionDispatcher completions;
  private final ConcurrentLinkedQueue<Runnable> mailbox = new ConcurrentLinkedQueue<>();
  private final AtomicInteger signals = new AtomicInteger();

  /// Cancels the loop's single timer, which fires no later than the next deadline. Accessed only by
  /// the thread running the loop.
  private @Nullable Runnable cancelTimer;

  private long timerNanos;

  /// Runs once, after the client and all its connections have closed.
  private final Runnable onTermination;

  private final CapacityWaitQueue waiting;

  /// A field, so that an iteration does not allocate it.
  private final Consumer<List<PendingCall>> onCompleted = this::onCompleted;

  private long completedAtNanos;
  private boolean terminated;

  /// The error that closed the client, or null.
  private volatile @Nullable Throwable abortCause;

  ClientLoop(
      ClientLimits limits,
      ClientTransport transport,
      ClientEnvironment environment,
      @Nullable Executor callbacks,
      InFlightLimiter budget,
      ClientCounters counters,
      Runnable onTermination) {
    this.environment = environment;
    this.transport = transport;
    this.cluster = limits.cluster();
    this.onTermination = onTermination;
    this.waiting =
        new CapacityWaitQueue(limits, budget, this::enqueue, () -> signalUnlessDeferred(false));
    Executor spare = environment.callbackExecutor();
    this.completions =
        new CompletionDispatcher(callbacks == null ? spare : callbacks, spare, () -> signal(false));
    RandomGenerator random = environment.random();
    long now = environment.nanoTime();
    PinnedGroupIdentity pinned = new PinnedGroupIdentity(limits.bootstrapId());
    this.dispatchers = new RequestDispatcher[limits.readFrom() == null ? 1 : 2];
    dispatchers[0] =
        new RequestDispatcher(limits, null, this::dial, pinned, budget, counters, random, now);
    if (limits.readFrom() != null) {
      dispatchers[1] =
          new RequestDispatcher(
              limits,
              limits.readFrom(),
              this::dial,
              pinned.sibling(),
              budget,
              counters,
              random,
              now);
    }
  }

  @Nullable Throwable abortCause() {
    return abortCause;
  }

  /// Called before blocking on the outcome of a call. Throws if this thread is running one of the
  /// client's callbacks: outcomes are delivered one at a time, so the callback would hold up the
  /// outcome that it is waiting for.
  void refuseWaitInCallback() {
    if (completions.isDelivering()) {
      throw new IllegalStateException(
          "a callback must not block on its own client: use the asynchronous submit"
              + " or query instead");
    }
  }

  /// Throws `StackOverflowError` now if the calling thread has too little stack left to run the
  /// event loop, so that it cannot overflow halfway through an update. Calls from callbacks skip
  /// the check, because they only enqueue events and do not run the loop.
  void requireStack() {
    if (!completions.defersSubmissions()) {
      StackSpaceProbe.require();
    }
  }

  CapacityWaitQueue capacity() {
    return waiting;
  }

  /// Starts a call, for which the caller must have reserved [#capacity].
  void submit(PendingCall call) {
    enqueue(call);
    signalUnlessDeferred(false);
  }

  private void enqueue(PendingCall call) {
    mailbox.add(() -> dispatcherOf(call).accept(call));
  }

  void watch(WatchTracker.Watch watch) {
    post(() -> dispatcherOf(watch.call).watches().add(watch));
  }

  void cancel(WatchTracker.Watch watch) {
    post(() -> dispatcherOf(watch.call).watches().cancel(watch));
  }

  void close(String reason) {
    post(() -> List.of(dispatchers).forEach(dispatcher -> dispatcher.close(reason)));
  }

  private RequestDispatcher dispatcherOf(PendingCall call) {
    return dispatchers[call.needsLeader() ? 0 : dispatchers.length - 1];
  }

  private void post(Runnable event) {
    mailbox.add(event);
    signalUnlessDeferred(false);
  }

  private void signalUnlessDeferred(boolean mayBlock) {
    // If this thread is running the application's callbacks, only enqueue the event. The thread
    // runs the event loop after its last callback, so that all their requests are sent as one
    // batch.
    if (!completions.defersSubmissions()) {
      signal(mayBlock);
    }
  }

  private void signal(boolean mayBlock) {
    if (signals.getAndIncrement() == 0) {
      run(mayBlock);
    }
  }

  private void run(boolean mayBlock) {
    int iteration = 0;
    int seen = signals.get();
    while (seen != 0) {
      if (iteration++ == MAX_INLINE_ITERATIONS && moveToExecutor()) {
        break;
      }
      try {
        runIteration();
      } catch (Throwable _) {
        // The abort has failed too, usually because the heap is full, so allocate nothing here.
        // Lowering the count lets the next event run the loop, which then repeats the abort.
      }
      seen = signals.addAndGet(-seen);
    }
    completions.startDelivery(mayBlock);
  }

  private boolean moveToExecutor() {
    try {
      environment.executor().execute(() -> run(false));
      return true;
      // the executor is shut down or cannot start a thread
    } catch (RuntimeException | Error _) {
      return false;
    }
  }

  private void runIteration() {
    long now = environment.nanoTime();
    for (RequestDispatcher dispatcher : dispatchers) {
      dispatcher.beginIteration(now);
    }
    Throwable earlier = abortCause;
    if (earlier != null) {
      abort(earlier);
    }
    try {
      for (Runnable event = mailbox.poll(); event != null; event = mailbox.poll()) {
        event.run();
      }
      for (RequestDispatcher dispatcher : dispatchers) {
        dispatcher.dispatch();
      }
    } catch (Throwable failure) {
      if (!mailbox.isEmpty()) {
        signal(false); // for the events after the one that failed
      }
      abort(failure);
    }
    try {
      finishIteration(now);
    } catch (RuntimeException | Error failure) {
      abort(failure);
      deliverCompleted(now);
    }
  }

  private void deliverCompleted(long now) {
    completedAtNanos = now;
    for (RequestDispatcher dispatcher : dispatchers) {
      dispatcher.drainCompleted(onCompleted);
    }
  }

  private void onCompleted(List<PendingCall> completed) {
    // Admit first, so that the callbacks find space in the wait queue.
    if (waiting.admitWaiting(completedAtNanos)) {
      signal(false);
    }
    completions.add(completed, completedAtNanos);
  }

  private void finishIteration(long now) {
    deliverCompleted(now);
    long wait = Math.min(completions.checkProgress(now), waiting.untilRefusalNanos(now));
    // Keep the environment's threads while outcomes still wait for them.
    boolean isFinished = wait == Long.MAX_VALUE;
    for (RequestDispatcher dispatcher : dispatchers) {
      isFinished &= dispatcher.isTerminated();
      wait = Math.min(wait, dispatcher.untilNextNanos());
    }
    if (isFinished && !terminated) {
      terminated = true;
      onTermination.run();
    }
    scheduleTimer(now, wait);
  }

  /// Closes the client after a bug in it or in the transport, so that no caller waits forever.
  private void abort(Throwable failure) {
    if (abortCause == null) {
      abortCause = failure;
      LOG.error(failure, "client loop failed and the client was closed: open a new client");
    }
    try {
      abortDispatchers("client loop failed: " + abortCause);
    } catch (RuntimeException | Error again) {
      LOG.error(again, "could not close the client after its loop failed");
    }
  }

  private void abortDispatchers(String reason) {
    try {
      dispatchers[0].abort(reason);
    } finally { // no caller may be left waiting
      if (dispatchers.length > 1) {
        dispatchers[1].abort(reason);
      }
    }
  }

  private void scheduleTimer(long now, long wait) {
    Runnable cancel = cancelTimer;
    if (wait == Long.MAX_VALUE) {
      // An idle client lets its timer expire. The next call can usually keep that timer, whereas
      // setting a new one would wake the timer thread for every call.
      if (cancel != null && terminated) {
        cancelTimer = null;
        cancel.run();
      }
      return;
    }
    long deadline = now + wait;
    if (cancel != null && timerNanos - deadline <= 0 && timerNanos - now >= 0) {
      // Keep the existing timer. It fires by the new deadline, and the loop then sets the next one.
      // An overdue timer is replaced, because its task may have run out of memory.
      return;
    }
    cancelTimer = environment.schedule(deadline, () -> post(() -> cancelTimer = null));
    timerNanos = deadline;
    if (cancel != null) {
      cancel.run();
    }
  }

  private void dial(RequestDispatcher owner, NodeConnection link) {
    Listener listener = new Listener(owner, link);
    try {
      link.connect(transport, listener);
    } catch (Exception refused) { // an invalid address, possibly from a leader hint
      listener.closed("cannot connect: " + refused);
    }
  }

  /// Runs on transport threads, and passes one connection's events to the loop.
  private final class Listener implements ClientTransport.Listener {
    private final RequestDispatcher owner;
    private final NodeConnection link;

    Listener(RequestDispatcher owner, NodeConnection link) {
      this.owner = owner;
      this.link = link;
    }

    @Override
    public List<ClientRequest> takeFirstRequests() {
      return link.takeFirstRequests();
    }

    @Override
    public @Nullable ClusterId expectedCluster() {
      return cluster;
    }

    @Override
    public void opened() {
      post(() -> owner.onOpened(link));
    }

    @Override
    public void replies(List<ClientReply> replies) {
      mailbox.add(() -> owner.onReplies(link, replies));
      signalUnlessDeferred(true); // a direct callback executor may use this transport thread
    }

    @Override
    public void progressed() {
      post(() -> owner.onProgress(link));
    }

    @Override
    public void writable() {
      post(link::onWritable);
    }

    @Override
    public void credentialsRejected(String reason) {
      post(() -> owner.onCredentialsRejected(link, reason));
    }

    @Override
    public void closed(String reason) {
      post(() -> owner.onClosed(link, reason));
    }
  }
}
