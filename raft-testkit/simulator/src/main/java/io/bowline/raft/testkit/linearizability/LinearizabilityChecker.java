package io.bowline.raft.testkit.linearizability;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Checks that a history is linearizable: its operations can be ordered so that each takes effect
/// between its invocation and its return, and each reply matches the model.
///
/// Keys are checked independently, using Wing and Gong's search with Lowe's memoization. Hints
/// speed up the search but cannot hide a violation. Not thread-safe.
///
/// @param <S> the model's state type
/// @param <I> the request type
/// @param <O> the reply type
public final class LinearizabilityChecker<S, I, O> {
  private final Model<S, I, O> model;
  private final Budget budget;

  /// Creates a checker with the default limits on search steps and memory.
  public LinearizabilityChecker(Model<S, I, O> model) {
    this(model, Budget.DEFAULT);
  }

  /// Creates a checker with a custom search limit.
  ///
  /// @param budget applies to the search of each key, and again to minimizing a counterexample
  public LinearizabilityChecker(Model<S, I, O> model, Budget budget) {
    this.model = model;
    this.budget = budget;
  }

  /// Checks the history.
  ///
  /// @param history the operations, in any order
  /// @return the verdict; if several keys fail, the one that appears first in the history is
  ///   reported. A violation on any key takes precedence over an exhausted budget.
  public Verdict<I, O> check(List<Operation<I, O>> history) {
    long steps = 0;
    Map.Entry<Object, List<Operation<I, O>>> undecided = null;
    for (Map.Entry<Object, List<Operation<I, O>>> entry : byKey(history).entrySet()) {
      List<Operation<I, O>> operations = entry.getValue();
      Model<S, I, O> informed = model.informed(operations);
      if (HintedOrderVerifier.explains(informed, operations)) {
        steps += operations.stream().filter(operation -> operation.hint() != 0).count();
        continue;
      }
      LinearizationSearch<S, I, O> search = new LinearizationSearch<>(informed, operations, budget);
      LinearizationSearch.Result result = search.run();
      steps += search.steps();
      if (result == LinearizationSearch.Result.GAVE_UP && undecided == null) {
        undecided = entry;
      } else if (result == LinearizationSearch.Result.NONE) {
        return new CounterexampleMinimizer<>(informed, budget, operations)
            .verdict(entry.getKey(), steps);
      }
    }
    return undecided == null
        ? new Verdict.Linearizable<>(steps)
        : new Verdict.GaveUp<>(steps, undecided.getKey(), undecided.getValue().size());
  }

  /// Asserts that the history is linearizable.
  ///
  /// @param text the format in which to save the history
  /// @param file receives the history after a violation or when the budget is exhausted
  /// @return the number of model steps used
  /// @throws AssertionError after a violation or when the budget is exhausted; the message gives
  ///   the verdict and the file
  /// @throws UncheckedIOException if the file cannot be written
  public long require(List<Operation<I, O>> history, HistoryText<I, O> text, Path file) {
    Verdict<I, O> verdict = check(history);
    if (!(verdict instanceof Verdict.Linearizable)) {
      String kept = save(text.format(history), file);
      throw new AssertionError(verdict + System.lineSeparator() + "history  " + kept);
    }
    return verdict.steps();
  }

  private static String save(String text, Path file) {
    try {
      Path folder = file.toAbsolutePath().getParent();
      if (folder != null) {
        Files.createDirectories(folder);
      }
      return Files.writeString(file, text).toString();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Map<Object, List<Operation<I, O>>> byKey(List<Operation<I, O>> history) {
    Map<Object, List<Operation<I, O>>> keys = new LinkedHashMap<>();
    for (Operation<I, O> operation : history) {
      keys.computeIfAbsent(model.key(operation.input()), _ -> new ArrayList<>()).add(operation);
    }
    return keys;
  }
}
