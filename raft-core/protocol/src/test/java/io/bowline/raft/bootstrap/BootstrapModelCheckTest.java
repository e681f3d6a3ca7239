package io.bowline.raft.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.bootstrap.BootstrapModelChecker.Without;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Explores every bootstrap state to check that the nodes never form two separate groups. Also
/// disables rules of docs/design/identity.md, and expects the checker to find two groups then.
class BootstrapModelCheckTest {
  private static BootstrapModelChecker explored(
      int size, int wipes, int restarts, Without without, boolean checksDataLoss) {
    BootstrapModelChecker exploration =
        new BootstrapModelChecker(size, wipes, restarts, without, checksDataLoss);
    exploration.run();
    System.out.printf(
        "bootstrap of %d members, %d wipes, %d restarts, without %s: %d states, %d " + "terminal%n",
        size, wipes, restarts, without, exploration.states, exploration.terminalStates);
    exploration.violation.forEach(step -> System.out.println("  " + step));
    return exploration;
  }

  @ParameterizedTest
  @CsvSource({"1, 2, 1", "2, 2, 1", "3, 0, 1", "3, 2, 0"})
  void bootstrapTerminatesWithAtMostOneGroup(int size, int wipes, int restarts) {
    BootstrapModelChecker exploration = explored(size, wipes, restarts, Without.NOTHING, false);

    assertThat(exploration.violation).isEmpty();
    assertThat(exploration.terminalStates).isPositive();
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"3, 2, 1", "3, 3, 0"})
  void bootstrapTerminatesWithAtMostOneGroupUnderMoreFaults(int size, int wipes, int restarts) {
    assertThat(explored(size, wipes, restarts, Without.NOTHING, false).violation).isEmpty();
  }

  private static List<String> violationUnderAutopilot(
      int wipes, int restarts, Without without, String lists) {
    BootstrapModelChecker exploration =
        new BootstrapModelChecker(3, wipes, restarts, without, false);
    exploration.underAutopilot(lists.split(" ", -1)).run();
    System.out.printf(
        "bootstrap with the lists %s, %d wipes, %d restarts, without %s: %d states%n",
        lists, wipes, restarts, without, exploration.states);
    return exploration.violation;
  }

  /// Any two lists share more hosts than are wiped, so a listed host always keeps its data.
  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"1, 0, 123", "0, 1, 123 12"})
  void autopilotFormsAtMostOneGroupAndOnlyOnRequest(int wipes, int restarts, String lists) {
    assertThat(violationUnderAutopilot(wipes, restarts, Without.NOTHING, lists)).isEmpty();
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"0, 2, 123 12 23", "1, 1, 123 12"})
  void autopilotFormsAtMostOneGroupUnderMoreFaults(int wipes, int restarts, String lists) {
    assertThat(violationUnderAutopilot(wipes, restarts, Without.NOTHING, lists)).isEmpty();
  }

  @Test
  void recordWithoutPermissionIsDetected() {
    assertThat(violationUnderAutopilot(0, 0, Without.PERMISSION, "123"))
        .last()
        .asString()
        .contains("without a permission");
  }

  @Test
  @Tag("long")
  void changedListCreatesTwoGroupsIfAWrittenRecordDoesNotBindItsMembers() {
    assertThat(violationUnderAutopilot(0, 2, Without.KEEPING_THE_LIST, "123 12"))
        .last()
        .asString()
        .contains("with different records");
  }

  @Test
  void oneWipedDiskCreatesTwoGroupsIfBootstrapDoesNotWaitForAllMembers() {
    List<String> violation = explored(3, 1, 0, Without.BARRIER, false).violation;

    assertThat(violation)
        .contains("n1 is wiped")
        .last()
        .asString()
        .contains("with different records");
  }

  @Test
  @Tag("slow")
  void oneWipedDiskCreatesTwoGroupsIfStaleRepliesAreAccepted() {
    List<String> violation = explored(3, 1, 0, Without.NEWEST_ANSWERS, false).violation;

    assertThat(violation)
        .contains("n2 is wiped")
        .last()
        .asString()
        .contains("with different records");
  }

  /// In the expected failure, n3 gets an outdated reply from n2 and a reply from n1 after its disk
  /// was wiped. Both say that bootstrap has not begun, so n3 forms a second group.
  @Test
  @Tag("slow")
  void oneWipedDiskLosesAcknowledgedEntriesIfAllSafetyRulesAreDisabled() {
    List<String> violation = explored(3, 1, 0, Without.ALL_THREE, true).violation;

    assertThat(violation).contains("n1 is wiped").last().asString().contains("not all wiped");
  }

  @Tag("long")
  @Test
  void waitingForAllMembersPreventsDataLossEvenWithOtherRulesDisabled() {
    assertThat(explored(3, 1, 0, Without.ALL_BUT_BARRIER, true).violation).isEmpty();
  }
}
