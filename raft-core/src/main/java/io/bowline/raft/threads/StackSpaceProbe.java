package io.bowline.raft.threads;

/**
 * Whether a caller's thread has the stack that our work on it needs. A callback that asks again
 * whenever it is refused calls itself until the stack is full: the overflow has to be thrown before
 * our work begins, for in its midst it would leave half of it done, and others waiting for ever.
 */
public final class StackSpaceProbe {
  /** Compiled some 7 KiB, interpreted the double: more than the way to a socket takes. */
  private static final int FRAMES = 128;

  private StackSpaceProbe() {}

  /**
   * Throws {@link StackOverflowError} if there is too little; takes less than 0.2 µs.
   *
   * @return nothing of use: it is made of all frames, so that none of them is optimized away
   */
  public static long require() {
    return descend(FRAMES, 1, 2, 3);
  }

  private static long descend(int frames, long a, long b, long c) {
    return frames == 0 ? a ^ b ^ c : descend(frames - 1, b, c, a + frames) + a * b + c;
  }
}
