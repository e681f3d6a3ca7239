package io.bowline.raft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Verifies in one pass that sorting one key's operations by their hints (presumed positions, such
 * as log indexes) gives a linearization. This accepts a correct history of any length without a
 * search. The hints are not trusted: an order that fails here proves nothing, and the search runs
 * as usual.
 */
final class HintedOrderVerifier {
  private HintedOrderVerifier() {}

  /**
   * Returns whether the order given by the operations' position hints is a valid linearization.
   * Operations with neither an outcome nor a hint are assumed to have had no effect.
   */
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
      // An operation cannot take effect after another one that was invoked after it returned.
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
