package io.bowline.raft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Shrinks a non-linearizable history to a minimal set of contradictory replies. It discards an
/// operation's reply, which makes the outcome unknown, but keeps the operation. Removing a write
/// entirely would make a correct read of its value look like a violation.
final class CounterexampleMinimizer<S, I, O> {
  private final Model<S, I, O> model;
  private final Budget budget;
  private final List<Operation<I, O>> operations;
  private final List<Operation<I, O>> kept;
  private long steps;
  private boolean minimal = true;

  CounterexampleMinimizer(Model<S, I, O> model, Budget budget, List<Operation<I, O>> operations) {
    this.model = model;
    this.budget = budget;
    this.operations = operations;
    this.kept =
        new ArrayList<>(
            operations.stream()
                .filter(Operation::isKnown)
                .sorted(Comparator.comparingLong(Operation::returned))
                .toList());
  }

  Verdict<I, O> verdict(Object key, long searched) {
    trimToShortestPrefix();
    for (int size = Math.max(1, kept.size() / 2); size >= 1; size /= 2) {
      // Reset the flag on each pass. Only the last pass, which tries to drop replies one at a
      // time, determines whether the result is minimal.
      minimal = true;
      dropChunks(size);
    }
    return new Verdict.Violated<>(searched + steps, key, List.copyOf(kept), others(), minimal);
  }

  /// Drops replies from the end of the history, using binary search to find the shortest prefix
  /// that is still not linearizable.
  private void trimToShortestPrefix() {
    int enough = kept.size();
    int tooFew = 0;
    while (enough - tooFew > 1) {
      int middle = (enough + tooFew) >>> 1;
      if (contradicts(kept.subList(0, middle))) {
        enough = middle;
      } else {
        tooFew = middle;
      }
    }
    kept.subList(enough, kept.size()).clear();
  }

  /// Discards each chunk of `size` replies without which the history is still not linearizable. One
  /// pass suffices, because discarding other replies can never make a needed chunk unnecessary.
  private void dropChunks(int size) {
    for (int from = 0; from < kept.size(); ) {
      int to = Math.min(from + size, kept.size());
      List<Operation<I, O>> rest = new ArrayList<>(kept);
      rest.subList(from, to).clear();
      if (contradicts(rest)) {
        kept.subList(from, to).clear();
      } else {
        from = to;
      }
    }
  }

  private boolean contradicts(List<Operation<I, O>> some) {
    if (some.isEmpty()) {
      return false;
    }
    long left = Math.max(1, budget.steps() - steps);
    LinearizationSearch<S, I, O> search =
        new LinearizationSearch<>(model, keepOnlyRepliesOf(some), new Budget(left, budget.bytes()));
    LinearizationSearch.Result result = search.run();
    steps += search.steps();
    if (result == LinearizationSearch.Result.GAVE_UP) {
      // The search ran out of budget, so the counterexample may keep replies that it does not
      // need.
      minimal = false;
    }
    return result == LinearizationSearch.Result.NONE;
  }

  private List<Operation<I, O>> keepOnlyRepliesOf(List<Operation<I, O>> some) {
    List<Operation<I, O>> all = new ArrayList<>(some);
    for (Operation<I, O> operation : operations) {
      if (!containsInstance(some, operation)) {
        all.add(operation.forgotten());
      }
    }
    return all;
  }

  /// Returns whether the list contains this very object. `equals` would not do, because a history
  /// may contain distinct but equal operations.
  @SuppressWarnings("ReferenceEquality") // compares identities
  private static <T> boolean containsInstance(List<T> some, T one) {
    for (T each : some) {
      if (each == one) {
        return true;
      }
    }
    return false;
  }

  private List<Operation<I, O>> others() {
    long end = kept.getLast().returned();
    return operations.stream()
        .filter(op -> !containsInstance(kept, op))
        .filter(op -> op.invoked() <= end && !model.isRead(op.input()))
        .map(Operation::forgotten)
        .toList();
  }
}
