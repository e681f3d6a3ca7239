package io.bowline.raft.testkit.checks;

import java.lang.StackWalker.StackFrame;

/// Finds the running test on the stack, because a property or a script has no lifecycle hook.
public final class CallingTest {
  private CallingTest() {}

  /// Returns the test's class and method, or the thread's outermost method if no test runs.
  public static String name() {
    StackFrame test =
        StackWalker.getInstance()
            .walk(frames ->
                frames
                    .takeWhile(
                        frame -> !frame.getClassName().matches("(net\\.jqwik|org\\.junit)\\..*"))
                    .reduce((_, caller) -> caller))
            .orElseThrow();
    return test.getClassName() + "." + test.getMethodName();
  }
}
