package io.bowline.raft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Verifies in one pass that sorting one key's operations by their hints (presumed positions, such
/// as log indexes) gives a linearization. This accepts a correct history of any length without a
/// search. The hints are not trusted: an order that fails here proves nothing, and the search runs
/// as usual.
final class HintedOrderVerifier {
  private HintedOrderVerifier() {}

  /// Returns whether sorting the operations by their hints (presumed positions, such as log
  /// indexes) gives a valid linearization. Operations with neither a reply nor a hint are assumed
  /// to have had no effect.
  static <S, I, O> boolean explains(Model<S, I, O> model, List<Operation<I, O>> operations) {
    List<Operation<I, O>> order = new ArrayList<>();
    for (Operation<I, O> operation : operations) {
      if (operation.hint() != 0) {
        order.add(operation);
      } else if (operation.isKnown()) {
        return false;
      }
    }
    order.sort(
        Comparator.<Operation<I, O>>comparingLong(Operation::hint)
            .thenComparingLong(Operation::invoked));
    S state = model.initial();
    long latestInvocation = Long.MIN_VALUE;
    for (Operation<I, O> operation : order) {
      // Reject the order if it violates real time: this operation returned before one that is
      // ordered ahead of it was invoked.
      if (operation.returned() < latestInvocation) {
        return false;
      }
      latestInvocation = Math.max(latestInvocation, operation.invoked());
      S next = model.step(state, operation.input(), operation.output());
      if (next == null) {
        return false;
      }
      state = next;
    }
    return true;
  }
}
