package io.bowline.raft;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;

/**
 * Remembers the state machines that have served a node of this JVM, without keeping them alive. It
 * only decides a warning, so the garbage collector cannot change a simulation. Thread-safe.
 */
final class UsedStateMachines {
  private static final List<WeakReference<StateMachine<?, ?>>> USED = new ArrayList<>();

  private UsedStateMachines() {}

  /** Records the object, and returns false if this very object was recorded before. */
  static synchronized boolean add(StateMachine<?, ?> stateMachine) {
    USED.removeIf(used -> used.refersTo(null));
    return USED.stream().noneMatch(used -> used.refersTo(stateMachine))
        && USED.add(new WeakReference<>(stateMachine));
  }
}
