package io.bowline.raft.logging;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Carries the result of a codec's snapshot check to the node that is writing the snapshot.
///
/// The report belongs to the writing thread, because user code sits between the node and the codec,
/// and may wrap both the snapshot and its stream. A snapshot may use several codecs, so a problem
/// takes precedence over a pass. A snapshot that no codec checks has no result.
public final class SnapshotCheckReport {
  private static final ThreadLocal<SnapshotCheckReport> CURRENT = new ThreadLocal<>();

  private boolean passed;
  private @Nullable String problem;

  private SnapshotCheckReport() {}

  /// Collects this thread's results until [#end].
  public static SnapshotCheckReport begin() {
    SnapshotCheckReport report = new SnapshotCheckReport();
    CURRENT.set(report);
    return report;
  }

  /// Records a check, which passed if `problem` is null. Has no effect outside a node.
  public static void record(@Nullable String problem) {
    SnapshotCheckReport report = CURRENT.get();
    if (report != null && report.problem == null) {
      report.problem = problem;
      report.passed = problem == null;
    }
  }

  /// Stops collecting, and reports the result if there is one.
  public void end(Runnable onPassed, Consumer<String> onProblem) {
    CURRENT.remove();
    if (problem != null) {
      onProblem.accept(problem);
    } else if (passed) {
      onPassed.run();
    }
  }
}
