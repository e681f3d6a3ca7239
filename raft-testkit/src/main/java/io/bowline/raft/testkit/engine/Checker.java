package io.bowline.raft.testkit.engine;

/**
 * A check that runs after every event. It must not modify the simulation, and its cost should be
 * proportional to what changed.
 */
interface Checker {
  /** Called after each simulator event, with the index of the machine on which it occurred. */
  void afterEvent(int slot);
}
