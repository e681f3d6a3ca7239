package io.bowline.raft.testkit.junit.conformance;

/// A crash or I/O error to inject at a process's n-th disk mutation.
///
/// @param at the number of the operation, counted from 1, or 0 for no fault
record CrashPoint(Kind kind, int at) {
  /// The type of fault, which also determines which operations are counted.
  enum Kind {
    /// Kills the process just before its n-th disk modification of any kind.
    KILLS,
    /// Kills the process during its n-th write, after half of the sectors are written.
    TEARS,
    /// Fails the n-th write or fsync with an I/O error.
    FAILS
  }

  /// Injects no fault.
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
