package io.bowline.raft.runtime.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests how exceptions and interrupts from user code are contained.
class UserCodeGuardTest {
  private final UserCodeGuard guard =
      new UserCodeGuard(
          NodeEnvironment.real("test", Runnable::run, new CrashDisk()),
          GroupId.of("g"),
          NodeId.of("n1"));

  @Test
  void exceptionDoesNotPropagateToCaller() {
    List<String> called = new ArrayList<>();
    guard.call(
        "a test",
        () -> {
          called.add("thrower");
          throw new IllegalStateException("thrown by a test");
        });
    assertThat(called).containsExactly("thrower");
  }

  @Test
  void clearsLeftoverInterrupt() {
    for (int i = 0; i < 2; i++) {
      Thread.currentThread().interrupt();
      UserCodeGuard.clearInterrupt("a test that interrupts");
      assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }
  }

  /// User code that leaves the interrupt flag clear must cause no warning.
  @Test
  void warnsOnlyIfInterruptWasLeftSet() {
    ByteArrayOutputStream stderr = new ByteArrayOutputStream();
    PrintStream before = System.err;
    System.setErr(new PrintStream(stderr, true, StandardCharsets.UTF_8));
    try {
      UserCodeGuard.clearInterrupt("a tidy test");
      Thread.currentThread().interrupt();
      UserCodeGuard.clearInterrupt("an untidy test");
    } finally {
      System.setErr(before);
    }
    assertThat(stderr.toString(StandardCharsets.UTF_8))
        .contains("an untidy test left the interrupt flag set")
        .doesNotContain("a tidy test");
  }

  @Test
  void outOfMemoryIsFatalButStackOverflowIsNot() {
    List<Throwable> fatal = new ArrayList<>();
    guard.onFatal(fatal::add);

    guard.reportException("a test", new IllegalStateException("thrown by a test"));
    guard.reportException("a test", new StackOverflowError());
    assertThat(fatal).isEmpty();

    OutOfMemoryError full = new OutOfMemoryError("thrown by a test");
    guard.reportException("a test", full);
    assertThat(fatal).containsExactly(full);
  }
}
