package io.bowline.raft.host.request;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.watch.WatchProtocol;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A pending `RaftNode.await` call. It repeats a read until the reply is ready or the wait is over.
/// Between reads it waits for a notice, or for a short delay after a temporary refusal.
///
/// The last read is linearizable, and so is the first by default. A read after a notice needs no
/// quorum, because any state since the first read is recent enough for this call.
///
/// Thread-safe. At most one read is in progress.
public final class LocalWatch<A> {
  private final NodeRuntime runtime;
  private final NodeEnvironment environment;
  private final ClientRequestBatch.Limits limits;
  private final Function<Function<A, Optional<A>>, Callable<Optional<A>>> query;
  private final Predicate<A> isReady;
  private final CompletableFuture<Outcome<A>> outcome = new CompletableFuture<>();

  /// Identifies this watch in the registry.
  private final Runnable wake = this::wake;

  private String topic = "";
  private long waitUntilNanos;

  // Confined to the read in progress.
  private ReadMode nextMode = ReadMode.anyMember();
  private @Nullable Refusal notRegistered;

  // Guarded by this.
  private boolean reading = true;
  private boolean wokenWhileReading;
  private Runnable cancelTimer = () -> {};

  /// `query` returns the call for one read, given a filter to pass the reply through.
  public LocalWatch(
      NodeRuntime runtime,
      NodeEnvironment environment,
      ClientRequestBatch.Limits limits,
      Function<Function<A, Optional<A>>, Callable<Optional<A>>> query,
      Predicate<A> isReady) {
    this.runtime = runtime;
    this.environment = environment;
    this.limits = limits;
    this.query = query;
    this.isReady = isReady;
  }

  /// Starts the first read. `findTopic` is user code. Called once.
  public CompletableFuture<Outcome<A>> start(
      Callable<String> findTopic, long waitNanos, @Nullable ReadMode firstMode) {
    Refusal refusal;
    try {
      topic = findTopic.call();
      refusal = runtime.watches().admitLocal(wake);
    } catch (Exception e) {
      refusal = UserCodeRefusals.queryFailure(runtime, e);
    }
    if (refusal != null) {
      return CompletableFuture.completedFuture(LocalOutcomeFactory.refused(runtime, refusal));
    }
    waitUntilNanos = environment.nanoTime() + waitNanos;
    nextMode = firstMode == null ? nextMode : firstMode;
    var _ = outcome.whenComplete((_, _) -> release());
    read();
    return outcome;
  }

  private void release() {
    runtime.watches().remove(wake);
    synchronized (this) {
      cancelTimer.run();
    }
  }

  private long waitLeftNanos() {
    return waitUntilNanos - environment.nanoTime();
  }

  private void read() {
    long timeout = limits.proposalTimeout().toNanos() + Math.min(0, waitLeftNanos());
    boolean isLinearizable = waitLeftNanos() <= 0 || nextMode instanceof ReadMode.AnyMember;
    ReadMode mode = isLinearizable ? ReadMode.anyMember() : nextMode;
    nextMode = ReadMode.anyMember();
    Predicate<A> ends = reply -> (isLinearizable && waitLeftNanos() <= 0) || isReady.test(reply);
    Callable<Optional<A>> call = query.apply(reply -> Optional.of(reply).filter(ends));
    LocalQuery<Optional<A>> read =
        new LocalQuery<>(runtime, call, mode, environment.nanoTime() + timeout) {
          @Override
          protected void onStarted() {
            notRegistered = runtime.watches().registerLocal(wake, topic, waitLeftNanos());
          }
        };
    read.isWatch = true;
    var _ = read.outcome().thenAccept(this::onRead);
    Refusal refusal = runtime.read(List.of(read), false);
    if (refusal != null) {
      read.refused(refusal);
    }
  }

  private void onRead(Outcome<Optional<A>> read) {
    switch (read) {
      case Outcome.Committed<Optional<A>> done -> {
        Refusal refusal = notRegistered;
        if (done.reply().isPresent()) {
          finish(done.map(Optional::get));
        } else if (refusal == null) {
          nextMode = ReadMode.atLeast(done);
          sleep(waitLeftNanos());
        } else {
          runtime.refusals().count(refusal);
          onRefused(refusal);
        }
      }
      case Outcome.NotCommitted<Optional<A>> refused -> onRefused(refused.refusal());
      case Outcome.Unknown<Optional<A>> _ -> {} // a local read never ends this way
    }
  }

  private void onRefused(Refusal refusal) {
    long left = waitLeftNanos();
    if (WatchProtocol.isTemporary(refusal) && left > 0) {
      sleep(Math.min(left, limits.electionTimeout().toNanos() / 4));
    } else {
      finish(new Outcome.NotCommitted<>(refusal, runtime.view().leader()));
    }
  }

  private void finish(Outcome<A> result) {
    release(); // first, so that the caller's callback can start the next watch at the limit
    outcome.complete(result);
  }

  private void sleep(long nanos) {
    synchronized (this) {
      reading = false;
      if (!wokenWhileReading) {
        if (!outcome.isDone()) {
          cancelTimer = environment.schedule(environment.nanoTime() + nanos, wake);
        }
        return;
      }
    }
    wake();
  }

  private void wake() {
    synchronized (this) {
      wokenWhileReading = reading;
      if (reading || outcome.isDone()) {
        return;
      }
      reading = true;
      cancelTimer.run();
    }
    // Use the callback executor, because a read that is refused at once completes the caller's
    // future on the submitting thread.
    runtime.callbacks().execute(this::read);
  }
}
