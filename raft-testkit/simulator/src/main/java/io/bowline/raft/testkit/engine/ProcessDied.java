package io.bowline.raft.testkit.engine;

/// Thrown to unwind the stack of a simulated process that crashed during a call. Code that catches
/// it and continues can no longer reach the disk or network.
public final class ProcessDied extends Error {
  private static final long serialVersionUID = 1L;

  public ProcessDied() {
    super("the simulated process died", null, false, false);
  }
}
