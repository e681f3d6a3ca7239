package io.bowline.raft.cli.diagnosis;

import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.FailureView;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.bowline.raft.grpc.proto.ReplicationView;
import java.util.Optional;

/// Words the remarks that both `status` and `doctor` print.
public final class StatusNotes {
  private StatusNotes() {}

  public static boolean isPaused(Survey survey) {
    return survey.hosts().stream()
        .flatMap(host -> host.getGroupsList().stream())
        .anyMatch(view -> view.getAutopilot().getPaused());
  }

  /// Returns nothing if autopilot is idle, or if the replica's health already says as much.
  public static Optional<String> formatNextStep(GroupView view) {
    String step = view.getAutopilot().getNextStep();
    String blocker = view.getAutopilot().getBlockedBy();
    if (step.isEmpty() || (!blocker.isEmpty() && blocker.equals(view.getTrouble()))) {
      return Optional.empty();
    }
    return Optional.of(
        "autopilot will " + step + (blocker.isEmpty() ? "" : ", but waits because " + blocker));
  }

  public static String formatDrain(HostView host) {
    long led = host.getGroupsList().stream().filter(GroupView::hasMayFail).count();
    return host.getNode()
        + " is drained"
        + (led == 0 ? "" : " but still leads " + led + " of its groups");
  }

  public static String formatFailure(FailureView failure) {
    return failure.getWork()
        + " has been failing for "
        + failure.getDurationMillis() / 1_000
        + " s (attempts: "
        + failure.getAttempts()
        + "), last error: "
        + failure.getLastError();
  }

  public static String formatDatabaseLosses(GroupView view) {
    return "the database was lost or healed "
        + view.getDatabaseLossAgeMillis() / 1_000
        + " s ago (times since the start: "
        + view.getDatabaseLosses()
        + ")";
  }

  public static String formatTrouble(GroupView view) {
    return withCode(view.getTrouble(), view.getTroubleCode());
  }

  public static String formatTrouble(ReplicationView view) {
    return withCode(view.getTrouble(), view.getTroubleCode());
  }

  static String withCode(String text, String code) {
    return code.isEmpty() ? text : text + " [" + code + "]";
  }
}
