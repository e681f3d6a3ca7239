package io.bowline.raft.grpc.internal.client;

/// The flow-control window for the requests of one lane. The client obeys it and the node enforces
/// it, so the node can keep reading a shared stream while some lanes are paused. The node widens
/// the window by returning more credit than was used; see [LaneCredit]. Not thread-safe.
final class LaneWindow {
  /// The node returns credit once it has processed this many bytes.
  static final int CREDIT_BYTES = 256 << 10;

  static final int INITIAL_BYTES = 1 << 20;

  /// Covers the heap that a queued batch needs in addition to its bytes.
  private static final int OVERHEAD_BYTES = 128;

  /// Negative while the unused credit exceeds the initial window.
  private long usedBytes;

  static int cost(int batchBytes) {
    return batchBytes + OVERHEAD_BYTES;
  }

  /// Charges a batch to the window. Returns false if the batch must wait for credit.
  boolean tryAcquire(int batchBytes) {
    // While no credit is due, a batch of any size may pass, because it would wait forever.
    if (usedBytes >= CREDIT_BYTES && usedBytes + cost(batchBytes) > INITIAL_BYTES) {
      return false;
    }
    usedBytes += cost(batchBytes);
    return true;
  }

  void release(int credit) {
    usedBytes -= credit;
  }
}
