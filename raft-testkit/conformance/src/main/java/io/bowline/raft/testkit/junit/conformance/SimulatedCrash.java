package io.bowline.raft.testkit.junit.conformance;

/// Unwinds the stack of a simulated process that was killed during a disk operation.
final class SimulatedCrash extends Error {
  private static final long serialVersionUID = 1L;

  SimulatedCrash() {
    super("process crash simulated by the conformance kit", null, false, false);
  }
}
