package io.bowline.raft.harness.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/// Assertions on failed checks.
public final class Violations {
  private Violations() {}

  /// Asserts that the action fails the named check.
  public static void assertViolation(String check, ThrowingCallable wrong) {
    assertThat(catchThrowable(wrong))
        .isInstanceOfSatisfying(
            SimulationFailure.class, failure -> assertThat(failure.check()).isEqualTo(check));
  }

  public static void assertViolation(FailureKind kind, String check, ThrowingCallable wrong) {
    assertThat(catchThrowable(wrong))
        .isInstanceOfSatisfying(
            SimulationFailure.class,
            failure -> {
              assertThat(failure.check()).isEqualTo(check);
              assertThat(FailureKind.of(failure)).isEqualTo(kind);
            });
  }
}
