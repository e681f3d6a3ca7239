package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The client of a system. A call succeeded if its future completes with `Committed`.
public interface Client extends AutoCloseable {
  FoundingId NO_CLUSTER = new FoundingId(0, 0);

  /// The result of a successful call for the adapters that have no [Outcome] of their own.
  Outcome<Long> SUCCESS = success(0);

  /// Returns a supplier that starts one write of that size at each call. It is thread-safe.
  Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes);

  /// Starts a linearizable read. A counter replies with its count. A store reads a random key, and
  /// fails unless it finds a whole value.
  default CompletableFuture<Outcome<Long>> read() {
    throw new UnsupportedOperationException("this system has no workload that reads");
  }

  /// Starts to write the keys with the numbers from `first` to before `end`. A counter has no keys.
  default CompletableFuture<Outcome<Long>> load(int first, int end) {
    throw new UnsupportedOperationException("only a store has keys");
  }

  /// Returns a number in the replicated state that each applied write raises by one. It is called
  /// only while no write is outstanding, and may also look for the current leader.
  default long applied() throws Exception {
    return read().get(30, TimeUnit.SECONDS).orElseThrow();
  }

  @Override
  default void close() {}

  /// Returns the result of a successful call to a counter.
  static Outcome<Long> success(long count) {
    return new Outcome.Committed<>(NO_CLUSTER, 0, count);
  }

  /// Returns a command for a counter, which ignores its content.
  static byte[] payload(int bytes) {
    byte[] payload = new byte[bytes];
    ThreadLocalRandom.current().nextBytes(payload);
    return payload;
  }
}
