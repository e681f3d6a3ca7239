package io.bowline.raft.examples.peers.adapter;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/** The client of a system. A call succeeded if its future completes with {@code Committed}. */
public interface Client extends AutoCloseable {
  /** The result of a successful call for the adapters that have no {@link Outcome} of their own. */
  Outcome<Long> SUCCESS = new Outcome.Committed<>(new FoundingId(0, 0), 0, 0L);

  /** Returns a supplier that starts one write of that size at each call. It is thread-safe. */
  Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes);

  /**
   * Starts to write the keys with the numbers from {@code first} to before {@code end}. A counter
   * has no keys.
   */
  default CompletableFuture<Outcome<Long>> load(int first, int end) {
    throw new UnsupportedOperationException("only a store has keys");
  }

  /**
   * Returns a number in the replicated state that each applied write raises by one. It is called
   * only while no write is outstanding, and may also look for the current leader.
   */
  long applied() throws Exception;

  @Override
  default void close() {}

  /** Returns a command for a counter, which ignores its content. */
  static byte[] payload(int bytes) {
    byte[] payload = new byte[bytes];
    ThreadLocalRandom.current().nextBytes(payload);
    return payload;
  }
}
