package io.bowline.raft.disk;

/// Clears a thread's interrupt flag for the duration of a channel call. A channel that sees the
/// flag closes itself, which would affect every other user of the file.
final class InterruptGuard {
  private InterruptGuard() {}

  /// Clears the interrupt flag and returns whether it was set.
  static boolean clear() {
    return Thread.interrupted();
  }

  static void restore(boolean wasSet) {
    if (wasSet) {
      Thread.currentThread().interrupt();
    }
  }
}
