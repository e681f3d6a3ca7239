package io.bowline.raft.testkit.linearizability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the checker on constructed histories with obvious verdicts.
class LinearizabilityCheckerTest {
  private final List<Operation<Call, String>> history = new ArrayList<>();

  private void addCompleted(long from, long to, String output, Call call) {
    history.add(Operation.completed(history.size(), call, output, from, to));
  }

  private void addUnknown(long from, Call call) {
    history.add(Operation.unknown(history.size(), call, from));
  }

  private Verdict<Call, String> verdict(Model<?, Call, String> model) {
    return new LinearizabilityChecker<>(model).check(history);
  }

  private void assertLinearizable(Model<?, Call, String> model) {
    assertThat(verdict(model)).isInstanceOf(Verdict.Linearizable.class);
  }

  private Verdict.Violated<Call, String> assertViolated(Model<?, Call, String> model) {
    Verdict<Call, String> verdict = verdict(model);
    assertThat(verdict).isInstanceOf(Verdict.Violated.class);
    Verdict.Violated<Call, String> bad = (Verdict.Violated<Call, String>) verdict;
    CounterexampleAssertions.assertMinimal(model, history, bad);
    return bad;
  }

  @Test
  void emptyHistoryIsLinearizable() {
    assertLinearizable(Models.counter());
  }

  /// The search normally tries short sequences of unanswered operations before long ones, which is
  /// slow. It must skip that for operations whose presumed position (hint) is given.
  @Test
  void orderHintsKeepSearchShortForOperationsWithUnknownOutcome() {
    for (int i = 1; i <= 40; i++) {
      Call write = Call.of("write", "v" + i);
      history.add(new Operation<>(i, write, null, 1, Operation.NEVER, i));
      addUnknown(1, Call.of("write", "w" + i));
    }
    history.add(new Operation<>(0, Call.of("read"), "v40", 2, 3, 41));
    // Give this read no presumed position (hint). The checker then has to search, instead of just
    // verifying the hinted order.
    addCompleted(4, 5, "v40", Call.of("read"));

    Verdict<Call, String> verdict = verdict(Models.register(""));

    assertThat(verdict).isInstanceOf(Verdict.Linearizable.class);
    assertThat(verdict.steps()).isLessThan(100);
  }

  @Test
  void longHistoryWithCorrectOrderHintsIsAcceptedWithoutSearching() {
    for (int i = 1; i <= 5_000; i++) {
      Call write = Call.of("write", "v" + i % 7);
      addUnknown(4L * i, write);
      history.add(new Operation<>(0, write, null, 4L * i + 1, Operation.NEVER, 2L * i));
      history.add(
          new Operation<>(1, Call.of("read"), "v" + i % 7, 4L * i + 2, 4L * i + 3, 2L * i + 1));
    }

    assertThat(new LinearizabilityChecker<>(Models.register(""), new Budget(1, 1)).check(history))
        .isInstanceOf(Verdict.Linearizable.class);
  }

  @Test
  void detectsStaleReadEvenWhenOrderHintsContradictRealTime() {
    history.add(new Operation<>(0, Call.of("write", "a"), "ok", 1, 2, 2));
    history.add(new Operation<>(1, Call.of("read"), "", 3, 4, 1));

    assertViolated(Models.register(""));
  }

  @Test
  void detectsWrongReplyEvenWhenOperationsHaveOrderHints() {
    history.add(new Operation<>(0, Call.of("write", "a"), "ok", 1, 2, 1));
    history.add(new Operation<>(1, Call.of("read"), "b", 3, 4, 2));

    assertViolated(Models.register(""));
  }

  @Test
  void overlappingWritesMayApplyInEitherOrder() {
    addCompleted(1, 4, "ok", Call.of("write", "a"));
    addCompleted(2, 3, "ok", Call.of("write", "b"));
    addCompleted(5, 6, "a", Call.of("read"));

    assertLinearizable(Models.register(""));
  }

  @Test
  void detectsReadOfOverwrittenValue() {
    addCompleted(1, 2, "ok", Call.of("write", "a"));
    addCompleted(3, 4, "ok", Call.of("write", "b"));
    addCompleted(5, 6, "a", Call.of("read"));
    addCompleted(7, 8, "b", Call.of("read"));

    assertThat(assertViolated(Models.register("")).part())
        .extracting(operation -> operation.input().toString())
        .containsExactly("write a", "write b", "read");
  }

  @Test
  void equalTimestampsCountAsConcurrent() {
    addCompleted(1, 2, "ok", Call.of("write", "a"));
    addCompleted(2, 3, "", Call.of("read"));

    assertLinearizable(Models.register(""));
  }

  @Test
  void unansweredWriteMayTakeEffectLateOrNever() {
    addUnknown(1, Call.of("write", "late"));
    addUnknown(1, Call.of("write", "never"));
    addCompleted(2, 3, "ok", Call.of("write", "a"));
    addCompleted(4, 5, "a", Call.of("read"));
    addCompleted(6, 7, "late", Call.of("read"));

    assertLinearizable(Models.register(""));
  }

  @Test
  void unansweredWriteCannotTakeEffectBeforeItsInvocation() {
    addCompleted(1, 2, "early", Call.of("read"));
    addUnknown(3, Call.of("write", "early"));

    assertThat(assertViolated(Models.register("")).part()).hasSize(1);
  }

  @Test
  void compareAndSetFailsOnlyIfItFoundAnotherValue() {
    addCompleted(1, 2, "ok", Call.of("cas", "nil", "1"));
    addCompleted(3, 4, "no", Call.of("cas", "nil", "2"));
    addCompleted(5, 6, "1", Call.of("read"));
    assertLinearizable(Models.compareAndSet("nil"));

    addCompleted(7, 8, "no", Call.of("cas", "1", "2"));
    assertViolated(Models.compareAndSet("nil"));
  }

  @Test
  void detectsTwoIncrementsThatBothSawTheInitialValue() {
    addCompleted(1, 4, "1", Call.on("c", "add", "1"));
    addCompleted(2, 3, "1", Call.on("c", "add", "1"));

    assertThat(assertViolated(Models.counter()).part()).hasSize(2);
  }

  @Test
  void detectsIncrementAppliedTwice() {
    addCompleted(1, 2, "5", Call.on("c", "add", "5"));
    addCompleted(3, 4, "10", Call.on("c", "get"));

    Verdict.Violated<Call, String> bad = assertViolated(Models.counter());
    assertThat(bad.key()).isEqualTo("c");
  }

  @Test
  void keysAreIndependent() {
    addCompleted(1, 2, "ok", Call.on("a", "put", "1"));
    addCompleted(3, 4, "", Call.on("b", "get"));
    addCompleted(5, 6, "ok", Call.on("a", "append", "2"));
    addCompleted(7, 8, "12", Call.on("a", "get"));
    addCompleted(9, 10, "ok", Call.on("a", "remove"));
    addCompleted(11, 12, "", Call.on("a", "get"));

    assertLinearizable(Models.map());
  }

  @Test
  void detectsMissingListElement() {
    addCompleted(1, 2, "1", Call.of("append", "x"));
    addCompleted(3, 4, "2", Call.of("append", "y"));
    addCompleted(5, 6, "y,", Call.of("read"));

    assertViolated(Models.appendList());
  }

  @Test
  void laterReadDeterminesTheOrderOfUnansweredAppends() {
    StringBuilder read = new StringBuilder();
    for (int i = 0; i < 60; i++) {
      addUnknown(i, Call.of("append", "e" + i));
    }
    for (int i = 59; i >= 20; i--) {
      read.append("e").append(i).append(',');
    }
    addCompleted(70, 71, read.toString(), Call.of("read"));

    assertLinearizable(Models.appendList());
  }

  /// The search must treat identical unanswered increments as interchangeable. Otherwise it would
  /// try all 2^40 subsets of them in this history.
  @Test
  void searchTreatsIdenticalUnansweredIncrementsAsInterchangeable() {
    for (int i = 0; i < 40; i++) {
      addUnknown(i, Call.of("add", "1"));
    }
    addCompleted(50, 51, "17", Call.of("get"));
    addCompleted(52, 53, "41", Call.of("get"));

    assertThat(assertViolated(Models.counter()).part()).hasSize(1);
  }

  /// Checks a history like those after a temporary loss of quorum. Many increments overlap, and the
  /// replies skip some counter values because increments that got no reply took effect.
  @Test
  void acceptsSkippedCounterValuesThatUnansweredIncrementsAccountFor() {
    for (int i = 0; i < 6; i++) {
      addUnknown(i, Call.of("add", "1"));
    }
    for (int i = 1; i <= 250; i++) {
      String value = Integer.toString(i <= 125 ? i : i + 6);
      addCompleted(10 + (i * 7) % 250, 1_000 + i, value, Call.of("add", "1"));
    }
    assertLinearizable(Models.counter());

    addCompleted(2_000, 2_001, "255", Call.of("get"));
    assertViolated(Models.counter());
  }

  /// The checker speeds up its search by assuming that a counter only grows. It must drop that
  /// assumption when the history adds a negative amount.
  @Test
  void counterAcceptsNegativeAmounts() {
    addCompleted(1, 9, "4", Call.of("add", "1"));
    addCompleted(2, 8, "5", Call.of("add", "5"));
    addCompleted(3, 7, "3", Call.of("add", "-2"));

    assertLinearizable(Models.counter());
  }

  @Test
  void wrongOrderHintsDoNotChangeTheVerdict() {
    history.add(new Operation<>(0, Call.of("write", "a"), "ok", 1, 2, 99));
    history.add(new Operation<>(1, Call.of("write", "b"), "ok", 3, 4, 7));
    history.add(new Operation<>(2, Call.of("read"), "b", 5, 6, 1));

    assertLinearizable(Models.register(""));
  }

  @Test
  void findsViolationAfterAKeyThatExhaustsTheBudget() {
    for (int i = 0; i < 20; i++) {
      addUnknown(i, Call.on("hard", "add", Integer.toString(1 << i)));
    }
    addUnknown(20, Call.on("hard", "add", Integer.toString(-(1 << 30))));
    addCompleted(50, 51, "-5", Call.on("hard", "get"));
    LinearizabilityChecker<?, Call, String> checker =
        new LinearizabilityChecker<>(Models.counter(), new Budget(1_000, 1L << 30));
    assertThat(checker.check(history)).isInstanceOf(Verdict.GaveUp.class);

    addCompleted(60, 61, "7", Call.on("untouched", "get"));

    assertThat(checker.check(history)).isInstanceOf(Verdict.Violated.class);
  }

  @Test
  void checkFailsAndSavesHistoryWhenSearchLimitIsExceeded(@TempDir Path folder) throws Exception {
    for (int i = 0; i < 20; i++) {
      addUnknown(i, Call.of("add", Integer.toString(1 << i)));
    }
    addUnknown(
        // Add a negative amount to make the search expensive: the checker can then no longer rule
        // out orders by assuming that the counter only grows.
        20, Call.of("add", Integer.toString(-(1 << 30))));
    addCompleted(50, 51, "-5", Call.of("get"));
    Path file = folder.resolve("kept").resolve("hard.history");

    for (Budget budget : List.of(new Budget(1_000, 1L << 30), new Budget(1L << 30, 10_000))) {
      LinearizabilityChecker<?, Call, String> checker =
          new LinearizabilityChecker<>(Models.counter(), budget);

      assertThat(checker.check(history)).isInstanceOf(Verdict.GaveUp.class);
      assertThatThrownBy(() -> checker.require(history, HistoryText.ofCalls(), file))
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("gave up")
          .hasMessageContaining(file.toString());
      assertThat(HistoryText.ofCalls().parse(Files.readString(file))).hasSize(22);
      Files.delete(file);
    }
  }

  @Test
  void nonLinearizableHistoryIsSavedToAFile(@TempDir Path folder) {
    addCompleted(1, 2, "5", Call.on("c", "add", "1"));
    Path file = folder.resolve("bad.history");

    assertThatThrownBy(() ->
            new LinearizabilityChecker<>(Models.counter())
                .require(history, HistoryText.ofCalls(), file))
        .hasMessageContaining("key c")
        .hasMessageContaining("client 0: c add 1 -> 5");
    assertThat(file).hasContent("1 client 0 asks c add 1\n1 gets 5\n");
  }
}
