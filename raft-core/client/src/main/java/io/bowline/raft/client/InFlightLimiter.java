package io.bowline.raft.client;

import io.bowline.raft.model.Refusal;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Limits the number and total size of a client's in-flight calls. Thread-safe.
final class InFlightLimiter {
  private final int maxRequests;
  private final long maxBytes;
  private final AtomicInteger requests = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();

  InFlightLimiter(int maxRequests, long maxBytes) {
    this.maxRequests = maxRequests;
    this.maxBytes = maxBytes;
  }

  /// Reserves capacity for one request. Returns null on success, or the refusal if a limit is
  /// reached.
  @Nullable Refusal tryAcquire(int length) {
    int count = requests.incrementAndGet();
    if (count > maxRequests) {
      requests.decrementAndGet();
      return new Refusal.Overloaded("maxInFlight", maxRequests, count - 1L);
    }
    long sum = bytes.addAndGet(length);
    // A request larger than the byte limit is accepted if it is the only one in flight. Otherwise
    // it could never be sent.
    if (sum > maxBytes && sum > length) {
      bytes.addAndGet(-length);
      requests.decrementAndGet();
      return new Refusal.Overloaded("maxInFlightBytes", maxBytes, sum - length);
    }
    return null;
  }

  /// Releases the capacity of completed calls; `length` is their total size in bytes.
  void release(int calls, long length) {
    bytes.addAndGet(-length);
    requests.addAndGet(-calls);
  }

  int requests() {
    return requests.get();
  }
}
