package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.testkit.engine.Prng;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/// Reads committed entries on a second thread during a write, as a node does to apply and replicate
/// them. No read is in progress between writes, so the test may then close or crash the storage.
final class ConcurrentLogReader implements AutoCloseable {
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(task -> new Thread(task, "conformance-reader"));
  private final Prng random;
  private final Duration patience;

  ConcurrentLogReader(Prng random, Duration patience) {
    this.random = random;
    this.patience = patience;
  }

  /// Runs the write, and fails if a concurrent read throws or returns a wrong result.
  void readDuring(RaftStorage storage, EntryBatch committed, long discardableUpTo, Runnable write) {
    if (committed.isEmpty()) {
      write.run();
      return;
    }
    CompletableFuture<Boolean> started = new CompletableFuture<>();
    AtomicBoolean written = new AtomicBoolean();
    Future<?> reads =
        thread.submit(() -> {
          try {
            readOnce(storage, committed, discardableUpTo);
          } finally {
            started.complete(true);
          }
          // The reads end early, so that they cannot starve the write of an unfair lock.
          long deadline = System.nanoTime() + patience.toNanos() / 10;
          while (!written.get() && System.nanoTime() - deadline < 0) {
            readOnce(storage, committed, discardableUpTo);
          }
          return true;
        });
    try {
      await(started);
      write.run();
    } finally {
      written.set(true);
      await(reads);
    }
  }

  /// Prefers the oldest entries, because a compaction discards those.
  private void readOnce(RaftStorage storage, EntryBatch committed, long discardableUpTo)
      throws StorageException {
    long first = committed.firstIndex() + random.logUniform(1, committed.count()) - 1;
    long maxBytes = random.logUniform(1, 100_000);
    ExpectedLog.assertRead(storage, first, maxBytes, committed, discardableUpTo);
  }

  private void await(Future<?> future) {
    Duration timeout = patience.multipliedBy(10);
    try {
      future.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw new AssertionError("a concurrent read failed: " + e.getCause(), e.getCause());
    } catch (TimeoutException e) {
      throw new AssertionError("a concurrent read did not return within " + timeout, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for a read", e);
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
