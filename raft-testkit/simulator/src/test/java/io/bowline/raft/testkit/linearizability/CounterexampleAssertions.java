package io.bowline.raft.testkit.linearizability;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;

/// Assertions on the counterexample reported for a non-linearizable history.
final class CounterexampleAssertions {
  private CounterexampleAssertions() {}

  /// Asserts that the counterexample's replies alone are contradictory, and that discarding any one
  /// removes the contradiction.
  static <S, I, O> void assertMinimal(
      Model<S, I, O> model, List<Operation<I, O>> history, Verdict.Violated<I, O> bad) {
    assertThat(bad.minimal()).isTrue();
    assertThat(bad.part()).isNotEmpty();
    assertThat(check(model, history, bad.part())).isInstanceOf(Verdict.Violated.class);
    for (Operation<I, O> dropped : bad.part()) {
      List<Operation<I, O>> rest = new ArrayList<>(bad.part());
      rest.remove(dropped);
      assertThat(check(model, history, rest))
          .as("without %s of %s", dropped, bad.part())
          .isInstanceOf(Verdict.Linearizable.class);
    }
  }

  private static <S, I, O> Verdict<I, O> check(
      Model<S, I, O> model, List<Operation<I, O>> history, List<Operation<I, O>> part) {
    List<Operation<I, O>> rest = new ArrayList<>(part);
    List<Operation<I, O>> all = new ArrayList<>();
    for (Operation<I, O> operation : history) {
      all.add(rest.remove(operation) ? operation : operation.forgotten());
    }
    return new LinearizabilityChecker<>(model).check(all);
  }
}
