package io.bowline.raft.threads;

/// Checks that an application thread has enough stack left before it enters the library. An
/// application callback that resubmits every refused request recurses until the stack overflows.
/// This check makes it overflow before the library changes any shared state, because a
/// half-finished update would leave other callers waiting forever.
public final class StackSpaceProbe {
  /// How deep the check recurses to test for free stack. These frames take about 7 KiB when
  /// JIT-compiled and twice that when interpreted, which is more than sending a request needs.
  private static final int FRAMES = 128;

  /// How deep the check recurses once any check in this process has overflowed the stack. This
  /// depth also leaves enough stack to load a class, which a rarely used code path may need. It is
  /// too slow to be the default, so it is used only after callers are known to run near their stack
  /// limit.
  private static final int FRAMES_AFTER_OVERFLOW = 6 * FRAMES;

  private static volatile int requiredFrames = FRAMES;

  private StackSpaceProbe() {}

  /// Tests for free stack by recursing, and throws [StackOverflowError] if too little remains.
  /// Takes less than 0.2 µs; after the first overflow in the process, it recurses deeper and takes
  /// longer.
  ///
  /// @return a meaningless value that depends on every recursive call, so that the JIT cannot
  ///   remove the calls
  public static long require() {
    try {
      return descend(requiredFrames, 1, 2, 3);
    } catch (StackOverflowError overflow) {
      requiredFrames = FRAMES_AFTER_OVERFLOW;
      throw overflow;
    }
  }

  private static long descend(int frames, long a, long b, long c) {
    return frames == 0 ? a ^ b ^ c : descend(frames - 1, b, c, a + frames) + a * b + c;
  }
}
