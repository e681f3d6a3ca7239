package io.bowline.raft.testkit.junit.conformance;

/**
 * The death of a process at its n-th change to the disk.
 *
 * @param at counted from 1; 0 is never
 */
record CrashPoint(Kind kind, int at) {
  /** In which way, and what is counted. */
  enum Kind {
    /** The process dies before the change; every change is counted. */
    KILLS,
    /** It dies in a write when half of its sectors are written; writes are counted. */
    TEARS,
    /** The call fails; writes and forces are counted. */
    FAILS
  }

  /** Strikes never. */
  static final CrashPoint NEVER = new CrashPoint(Kind.KILLS, 0);

  static CrashPoint kill(int at) {
    return new CrashPoint(Kind.KILLS, at);
  }

  static CrashPoint tear(int at) {
    return new CrashPoint(Kind.TEARS, at);
  }

  static CrashPoint fail(int at) {
    return new CrashPoint(Kind.FAILS, at);
  }
}
