package io.bowline.raft.testkit.cli.mutation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class MutatorTest {
  private static final String FILE = "m/src/main/java/a/b/A.java";

  /** Logging, messages and invariant checks must not be mutated. */
  @Test
  void appliesEveryMutationOperator() throws IOException {
    String text =
        """
        package a.b;

        class A {
          private static final int FIXED = 1 + 2;
          private int sum;

          int add(int more, int most) {
            if (more < most) {
              sum += more;
            }
            tell(more == 0 && most == 0);
            log.info("{}", more + 1);
            Invariant.GROWS.require(more > 0, more, 1);
            return Math.min(sum + 1, most);
          }

          private void tell(boolean none) {
            throw new IllegalStateException("none" + (sum + 1));
          }

          @Override
          public String toString() {
            return sum > 1 ? "many" : "one";
          }
        }
        """;

    assertThat(mutants(text).stream().map(MutatorTest::edit))
        .containsExactly(
            "NEGATED 8: if (more < most) { > if (!(more < most)) {",
            "BOUND 8: if (more < most) { > if (more <= most) {",
            "DROPPED 9: sum += more; > ;",
            "DROPPED 11: tell(more == 0 && most == 0); > ;",
            "OPERAND 11: tell(more == 0 && most == 0); > tell(more == 0);",
            "OPERAND 11: tell(more == 0 && most == 0); > tell(most == 0);",
            "CONSTANT 14: return Math.min(sum + 1, most); > return 0;",
            "MIN_MAX 14: return Math.min(sum + 1, most); > return Math.max(sum + 1, most);",
            "OPERAND 14: return Math.min(sum + 1, most); > return Math.min(sum, most);");
  }

  private static String edit(Mutant mutant) {
    return mutant.operator()
        + (" " + mutant.line() + ": ")
        + (mutant.before() + " > " + mutant.after()).replace("\n", " / ");
  }

  private static List<Mutant> mutants(String text) throws IOException {
    return Mutator.mutants(ToolProvider.getSystemJavaCompiler(), FILE, text);
  }

  @Test
  void applyingMutantLeavesTheRestOfTheSourceUnchanged() throws IOException {
    String text = "class A {\n  boolean yes(int of) {\n    return of > 1;\n  }\n}\n";

    assertThat(mutants(text).stream().map(mutant -> mutant.apply(text)))
        .containsExactly(
            text.replace("of > 1", "true"),
            text.replace("of > 1", "false"),
            text.replace("of > 1", "of >= 1"));
  }

  /**
   * A mutant's key contains no line number. Identical edits in one method are told apart by their
   * order, so the keys stay the same when the code moves.
   */
  @Test
  void mutantKeyIsStableWhenCodeMoves() throws IOException {
    String method = "  void go() {\n    stop();\n    stop();\n  }\n";
    List<Mutant> before = mutants("class A {\n" + method + "}\n");
    List<Mutant> after = mutants("class A {\n  int other;\n\n" + method.indent(2) + "}\n");

    assertThat(before.stream().map(Mutant::place)).containsExactly("A.go", "A.go 2");
    assertThat(after.stream().map(Mutant::key))
        .containsExactlyElementsOf(before.stream().map(Mutant::key).toList())
        .doesNotHaveDuplicates();
  }

  /**
   * The generated source must contain both the original and the mutated code, with a run-time
   * condition that selects one. Also tests the detection of overlapping mutants, which cannot share
   * one source file.
   */
  @Test
  void mutantBehindRuntimeSwitchKeepsOriginalCodeAsTheOtherBranch() throws IOException {
    String text = "class A {\n  boolean yes(int of) {\n    go();\n    return of > 1;\n  }\n}\n";
    List<Mutant> all = mutants(text);
    Mutant dropped = all.get(0);
    Mutant constant = all.get(1);
    String isOn = MutantSwitch.class.getName() + ".isOn(7)";

    assertThat(dropped.applySwitchable(text, 7))
        .isEqualTo(text.replace("go();", "{ if (!" + isOn + ") { go(); } }"));
    assertThat(constant.applySwitchable(text, 7))
        .isEqualTo(text.replace("of > 1", "(" + isOn + " ? (true) : (of > 1))"));
    assertThat(constant.overlaps(dropped)).isFalse();
    assertThat(constant.overlaps(all.get(2))).isTrue();
  }
}
