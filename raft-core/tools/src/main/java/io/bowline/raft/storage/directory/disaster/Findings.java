package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Collects the verdicts, warnings and refusals of one plan.
final class Findings {
  private final Set<GroupId> acceptedLosses;
  private final List<LossVerdict> verdicts = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<String> refusals = new ArrayList<>();

  Findings(Set<GroupId> acceptedLosses) {
    this.acceptedLosses = acceptedLosses;
  }

  void add(LossVerdict verdict) {
    verdicts.add(verdict);
  }

  void warn(GroupId group, String text) {
    warnings.add(group + " " + text);
  }

  void refuse(String text) {
    refusals.add(text);
  }

  /// Refuses a loss that the operator may be able to prevent, unless they have accepted it. The
  /// group's verdict then names it.
  void askAbout(GroupId group, String loss, String remedy) {
    if (!acceptedLosses.contains(group)) {
      refuse("%s %s. %s. Otherwise add --accept-loss %1$s".formatted(group, loss, remedy));
    }
  }

  List<LossVerdict> verdicts() {
    return List.copyOf(verdicts);
  }

  List<String> warnings() {
    return List.copyOf(warnings);
  }

  List<String> refusals() {
    return List.copyOf(refusals);
  }
}
