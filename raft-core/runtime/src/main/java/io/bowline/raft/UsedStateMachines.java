package io.bowline.raft;

import io.bowline.raft.runtime.NodeRuntime;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Remembers the state machines that have served a node of this JVM, without keeping them or their
/// nodes alive. A state machine in memory serves one node only, because the next node would replay
/// the log into it. A [DurableState] knows its applied index, and may serve one node after another.
/// Thread-safe.
final class UsedStateMachines {
  private record Use(WeakReference<StateMachine<?, ?>> machine, WeakReference<NodeRuntime> node) {}

  /// At most one for each state machine, with its latest node.
  private static final List<Use> USES = new ArrayList<>();

  private UsedStateMachines() {}

  /// Returns why this very object cannot serve a new node, or null if it can.
  static synchronized @Nullable String problem(StateMachine<?, ?> machine) {
    Use use = USES.stream().filter(one -> one.machine().refersTo(machine)).findAny().orElse(null);
    if (use == null) {
      return null;
    }
    if (!(machine instanceof DurableState)) {
      return "the state machine has served another node, and would apply commands twice: open each node"
          + " with a new state machine";
    }
    NodeRuntime node = use.node().get();
    String blocker = node == null ? null : node.closeBlocker();
    return blocker == null
        ? null
        : "the state machine still serves another node ("
            + blocker
            + "): wait until that node's closeAsync() has completed";
  }

  /// Records a node that has not started. Checks again, because groups can open concurrently.
  static synchronized void add(StateMachine<?, ?> machine, NodeRuntime node) {
    String problem = problem(machine);
    if (problem != null) {
      throw new IllegalStateException(problem);
    }
    USES.removeIf(use -> use.machine().refersTo(null) || use.machine().refersTo(machine));
    USES.add(new Use(new WeakReference<>(machine), new WeakReference<>(node)));
  }
}
