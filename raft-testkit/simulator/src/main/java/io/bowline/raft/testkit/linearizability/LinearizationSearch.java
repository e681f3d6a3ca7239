package io.bowline.raft.testkit.linearizability;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A backtracking search for a linearization of one key's operations (Wing and Gong, JPDC 1993;
/// Lowe, 2017). An operation may come next if it was invoked no later than the earliest return
/// among the remaining operations.
///
/// An operation with an unknown outcome may take effect at any later time, or never. Three rules
/// limit the cost of such operations without changing the result: equal requests are used in
/// invocation order, requests that leave the state unchanged are skipped, and short sequences of
/// them are tried before long ones.
final class LinearizationSearch<S, I, O> {
  /// Whether a linearization was found, none exists, or the budget ran out.
  enum Result {
    FOUND,
    NONE,
    GAVE_UP
  }

  /// A linked-list node for an operation that the search has not yet placed in the order. It is
  /// unlinked when the operation is placed, and relinked on backtracking.
  private static final class Node<I, O> {
    final @Nullable Operation<I, O> operation;
    final int index;
    // The previous unanswered operation with an equal request. Such operations are
    // interchangeable, so the search tries them only in invocation order.
    @Nullable Node<I, O> previousEqual;
    Node<I, O> before = this;
    Node<I, O> after = this;
    Node<I, O> returnsBefore = this;
    Node<I, O> returnsAfter = this;

    Node(@Nullable Operation<I, O> operation, int index) {
      this.operation = operation;
      this.index = index;
    }

    void unlink() {
      before.after = after;
      after.before = before;
      returnsBefore.returnsAfter = returnsAfter;
      returnsAfter.returnsBefore = returnsBefore;
    }

    void relink() {
      before.after = this;
      after.before = this;
      returnsBefore.returnsAfter = this;
      returnsAfter.returnsBefore = this;
    }
  }

  /// A search step, with the state needed to undo it.
  private record Choice<S, I, O>(Node<I, O> node, S before, int spentBefore) {}

  private final Model<S, I, O> model;
  private final Budget budget;
  private final Predicate<S> reachable;
  // Sentinel head of the list of remaining operations, in the order in which to try them.
  private final Node<I, O> candidates = new Node<>(null, -1);
  // Marks the start of the last part of the candidate list, which holds the operations that have
  // neither a reply nor a presumed position (hint).
  private final Node<I, O> unknownSection = new Node<>(null, -1);
  // Sentinel head of the list of remaining completed operations, ordered by return time.
  private final Node<I, O> returns = new Node<>(null, -1);
  private final int completed;
  private final int unknown;
  private long steps;
  private boolean hitUnknownLimit;

  LinearizationSearch(Model<S, I, O> model, List<Operation<I, O>> operations, Budget budget) {
    this.model = model;
    this.budget = budget;
    List<Operation<I, O>> known =
        new ArrayList<>(operations.stream().filter(Operation::isKnown).toList());
    known.sort(Comparator.comparingLong(Operation::invoked));
    long lastReturn = known.stream().mapToLong(Operation::returned).max().orElse(0);
    List<Operation<I, O>> openEnded =
        new ArrayList<>(
            operations.stream()
                .filter(op -> !op.isKnown() && !model.isRead(op.input()))
                // Ignore operations that were invoked after the history's last reply, because they
                // cannot have affected any reply.
                .filter(op -> op.invoked() <= lastReturn)
                .toList());
    openEnded.sort(Comparator.comparingLong(Operation::invoked));
    this.completed = known.size();
    this.unknown = openEnded.size();
    this.reachable = model.reachable(known.stream().map(op -> output(op)).toList());
    List<Node<I, O>> nodes = new ArrayList<>();
    known.forEach(op -> nodes.add(new Node<>(op, nodes.size())));
    linkReturns(new ArrayList<>(nodes));
    Map<I, Node<I, O>> twins = new HashMap<>();
    for (Operation<I, O> op : openEnded) {
      Node<I, O> node = new Node<>(op, nodes.size() - completed);
      node.previousEqual = twins.put(op.input(), node);
      nodes.add(node);
    }
    linkCandidates(nodes);
  }

  private static <I, O> O output(Operation<I, O> op) {
    O output = op.output();
    if (output == null) {
      throw new IllegalArgumentException("the operation has no reply: " + op);
    }
    return output;
  }

  private void linkReturns(List<Node<I, O>> nodes) {
    nodes.sort(Comparator.comparingLong(node -> operation(node).returned()));
    Node<I, O> last = returns;
    for (Node<I, O> node : nodes) {
      node.returnsBefore = last;
      last.returnsAfter = node;
      last = node;
    }
    last.returnsAfter = returns;
    returns.returnsBefore = last;
  }

  /// Builds the list of operations in the order in which the search tries them. Those with a
  /// presumed position (hint) come first, sorted by it. Other answered operations follow, then
  /// unanswered ones, each in invocation order.
  private void linkCandidates(List<Node<I, O>> nodes) {
    List<Node<I, O>> order = new ArrayList<>(nodes);
    order.add(completed, unknownSection);
    // The sort is stable, so operations of equal rank stay in invocation order.
    order.sort(Comparator.comparingLong(LinearizationSearch::rank));
    Node<I, O> last = candidates;
    for (Node<I, O> node : order) {
      node.before = last;
      last.after = node;
      last = node;
    }
    last.after = candidates;
    candidates.before = last;
  }

  private static long rank(Node<?, ?> node) {
    Operation<?, ?> op = node.operation;
    if (op == null) {
      return Long.MAX_VALUE - 1;
    }
    return op.hint() != 0 ? op.hint() : Long.MAX_VALUE - (op.isKnown() ? 2 : 0);
  }

  private static <I, O> Operation<I, O> operation(Node<I, O> node) {
    Operation<I, O> operation = node.operation;
    if (operation == null) {
      throw new IllegalStateException(
          "the head marker of the history's linked list does not represent an operation");
    }
    return operation;
  }

  long steps() {
    return steps;
  }

  Result run() {
    for (int inRow = 1; ; inRow *= 4) {
      hitUnknownLimit = false;
      Result result = run(Math.min(inRow, unknown));
      if (result != Result.NONE || !hitUnknownLimit) {
        return result;
      }
    }
  }

  /// Searches for a linearization that has at most `maxInRow` consecutive operations of unknown
  /// outcome.
  private Result run(int maxInRow) {
    VisitedStateCache<S> tried = new VisitedStateCache<>(completed, unknown);
    Deque<Choice<S, I, O>> path = new ArrayDeque<>();
    S state = model.initial();
    int inRow = 0;
    Node<I, O> next = candidates.after;
    Result result = Result.FOUND;
    while (returns.returnsAfter != returns) {
      if (steps > budget.steps() || tried.bytes() > budget.bytes()) {
        result = Result.GAVE_UP;
        break;
      }
      S after = next.operation == null ? null : tryApply(next, state, inRow, maxInRow, tried);
      if (after != null) {
        path.push(new Choice<>(next, state, inRow));
        next.unlink();
        state = after;
        inRow = unknownRunAfter(operation(next), inRow);
        next = candidates.after;
      } else if (next != candidates) {
        next = nextCandidate(next);
      } else if (path.isEmpty()) {
        return Result.NONE;
      } else {
        Choice<S, I, O> last = path.pop();
        undo(last.node(), tried);
        state = last.before();
        inRow = last.spentBefore();
        next = last.node().after;
      }
    }
    while (!path.isEmpty()) {
      // Undo all choices, so that the next search pass starts with complete lists of operations.
      path.pop().node().relink();
    }
    return result;
  }

  /// Returns the operation to try after `node`. If `node` was invoked too late to come next, skips
  /// the rest of its part of the list, which is sorted by invocation time.
  private Node<I, O> nextCandidate(Node<I, O> node) {
    Operation<I, O> op = node.operation;
    if (op == null || op.hint() != 0 || op.invoked() <= firstReturn()) {
      return node.after;
    }
    return op.isKnown() ? unknownSection : candidates;
  }

  private long firstReturn() {
    return operation(returns.returnsAfter).returned();
  }

  /// Returns the model's state after the operation, or null if the operation cannot come next or
  /// the search has already explored the resulting position.
  private @Nullable S tryApply(
      Node<I, O> node, S state, int inRow, int maxInRow, VisitedStateCache<S> tried) {
    Operation<I, O> operation = operation(node);
    if (operation.invoked() > firstReturn()) {
      return null;
    }
    boolean known = operation.isKnown();
    if (!known && !mayUseUnknown(node, inRow, maxInRow, tried)) {
      return null;
    }
    steps++;
    S after = model.step(state, operation.input(), operation.output());
    if (after == null || !reachable.test(after) || (!known && after.equals(state))) {
      return null;
    }
    flip(node, tried);
    if (allCanStillBeAnswered(node, after) && tried.addIfNew(after)) {
      return after;
    }
    flip(node, tried);
    return null;
  }

  /// Returns whether the other candidate operations could still produce their observed replies
  /// after `taken` is applied. If not, the search abandons this branch. Operations with a presumed
  /// position (hint) are tried in that order and need no such pruning.
  private boolean allCanStillBeAnswered(Node<I, O> taken, S after) {
    long until = firstReturn();
    for (Node<I, O> node = candidates.after; node.operation != null; node = node.after) {
      Operation<I, O> waiting = node.operation;
      O output = waiting.output();
      if (output == null || waiting.hint() != 0 || waiting.invoked() > until) {
        return true;
      }
      if (node != taken && !model.mayStillAnswer(after, waiting.input(), output)) {
        return false;
      }
    }
    return true;
  }

  private boolean mayUseUnknown(
      Node<I, O> node, int inRow, int maxInRow, VisitedStateCache<S> tried) {
    Node<I, O> previousEqual = node.previousEqual;
    if (previousEqual != null && !tried.isUnknownUsed(previousEqual.index)) {
      return false;
    }
    if (inRow >= maxInRow && operation(node).hint() == 0) {
      hitUnknownLimit = true;
      return false;
    }
    return true;
  }

  /// Returns how many operations of unknown outcome have been chosen in a row, including this one.
  /// Operations with a position hint are not guesses and do not count.
  private static int unknownRunAfter(Operation<?, ?> op, int inRow) {
    if (op.isKnown()) {
      return 0;
    }
    return op.hint() != 0 ? inRow : inRow + 1;
  }

  private void undo(Node<I, O> node, VisitedStateCache<S> tried) {
    node.relink();
    flip(node, tried);
  }

  private void flip(Node<I, O> node, VisitedStateCache<S> tried) {
    if (operation(node).isKnown()) {
      tried.flipDone(node.index);
    } else {
      tried.flipUnknown(node.index);
    }
  }
}
