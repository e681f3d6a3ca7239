package io.bowline.raft.threads;

/**
 * Checks that a caller's thread has enough stack for the library's work. A callback that resubmits
 * whenever it is refused recurses until the stack overflows. That must happen before shared state
 * changes, because a half-finished update would leave other callers waiting forever.
 */
public final class StackSpaceProbe {
  /**
   * About 7 KiB of stack when compiled and twice that when interpreted, which exceeds what a send
   * needs.
   */
  private static final int FRAMES = 128;

  /**
   * Also covers loading a class, which a rarely used path may trigger. That is too slow to check in
   * every process, so it applies only after a probe has overflowed and shown that callers run near
   * their limit.
   */
  private static final int FRAMES_AFTER_OVERFLOW = 6 * FRAMES;

  private static volatile int requiredFrames = FRAMES;

  private StackSpaceProbe() {}

  /**
   * Throws {@link StackOverflowError} if too little stack remains. Takes less than 0.2 µs until the
   * first overflow.
   *
   * @return a meaningless value that depends on every frame, so that the JIT cannot remove them
   */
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
