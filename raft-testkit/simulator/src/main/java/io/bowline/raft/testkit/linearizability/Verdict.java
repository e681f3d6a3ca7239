package io.bowline.raft.testkit.linearizability;

import java.util.List;

/// The result of a linearizability check.
///
/// @param <I> the request type
/// @param <O> the reply type
public sealed interface Verdict<I, O> {
  /// Returns how many times the check applied an operation to the model, as a measure of its cost.
  long steps();

  /// The operations of every key are linearizable.
  record Linearizable<I, O>(long steps) implements Verdict<I, O> {}

  /// The operations of one key are not linearizable.
  ///
  /// @param key the affected key
  /// @param part the counterexample: operations with contradictory replies. If it is minimal,
  ///   discarding any one reply removes the contradiction
  /// @param others the key's other relevant writes, without replies; the contradiction remains
  ///   whether or not they took effect
  /// @param minimal false if the budget ran out before minimization finished
  record Violated<I, O>(
      long steps,
      Object key,
      List<Operation<I, O>> part,
      List<Operation<I, O>> others,
      boolean minimal)
      implements Verdict<I, O> {
    /// Copies the lists.
    public Violated {
      part = List.copyOf(part);
      others = List.copyOf(others);
    }

    @Override
    public String toString() {
      StringBuilder text = new StringBuilder("not linearizable");
      if (!key.equals("")) {
        text.append(", key ").append(key);
      }
      text.append(": no order explains").append(minimal ? "" : " (may not be minimal)");
      part.forEach(operation -> text.append(System.lineSeparator()).append("  ").append(operation));
      text.append(System.lineSeparator());
      return text.append("  regardless of the outcomes of ")
          .append(others.size())
          .append(" other operations")
          .toString();
    }
  }

  /// The search reached its step or memory limit before it could decide whether the history is
  /// linearizable. Do not treat this as a pass.
  record GaveUp<I, O>(long steps, Object key, int operations) implements Verdict<I, O> {
    @Override
    public String toString() {
      return "gave up after " + steps + " steps, key '" + key + "', " + operations + " operations";
    }
  }
}
