package io.bowline.raft.cli.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.ReplicationView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StatusCodesTest {
  private static GroupView view(String code, String text) {
    return GroupView.newBuilder().setTroubleCode(code).setTrouble(text).build();
  }

  @Test
  void codeDecidesWhateverTheTextSays() {
    GroupView closing = view("ended", "reworded");
    assertThat(StatusCodes.isHalted(closing)).isFalse();
    assertThat(StatusCodes.isHalted(closing.toBuilder().setRole("HALTED").build())).isTrue();
    assertThat(StatusCodes.isRemoved(view("removed", "reworded"))).isTrue();
    assertThat(StatusCodes.onlyHostIsUnready(view("placed_groups", "reworded"))).isTrue();
    assertThat(StatusCodes.isRemoved(view("ended", "Ann was removed from its group"))).isFalse();
    var member = ReplicationView.newBuilder().setTroubleCode("declines_leadership");
    assertThat(StatusCodes.declinesLeadership(member.build())).isTrue();
  }

  @Test
  void refusalOfAHashIsKnownByItsCode() {
    assertThat(refused("HASH_IN_PROGRESS", "reworded"))
        .matches(StatusCodes::isBusyWithHash)
        .doesNotMatch(StatusCodes::isNotComparable);
    assertThat(refused("NOT_COMPARABLE", "reworded"))
        .matches(StatusCodes::isNotComparable)
        .doesNotMatch(StatusCodes::isBusyWithHash);
  }

  private static AdminOutcome refused(String reason, String message) {
    return AdminOutcome.newBuilder().setReason(reason).setMessage(message).build();
  }

  @Test
  void manualListsExactlyTheCodesOfDoctor() throws IOException {
    List<Finding> all =
        Stream.of(Finding.Kind.values()).map(kind -> new Finding(kind, "")).toList();

    assertThat(all)
        .filteredOn(one -> !one.isNote())
        .map(Finding::code)
        .containsExactlyInAnyOrderElementsOf(codesIn("doctor.md", "Findings"));
    assertThat(all)
        .filteredOn(Finding::isNote)
        .map(Finding::code)
        .containsExactlyInAnyOrderElementsOf(codesIn("doctor.md", "Notes"));
  }

  @Test
  void manualListsTheProblemsThatALeaderReports() throws IOException {
    assertThat(ServingProblem.values())
        .filteredOn(problem -> problem != ServingProblem.CATCHING_UP)
        .extracting(ServingProblem::code)
        .isSubsetOf(codesIn("health.md", "The leader's view"));
  }

  private static List<String> codesIn(String page, String section) throws IOException {
    return Files.readAllLines(Path.of("../../docs/operations", page)).stream()
        .dropWhile(line -> !line.equals("## " + section))
        .skip(1)
        .takeWhile(line -> !line.startsWith("#"))
        .filter(line -> line.startsWith("| `"))
        .map(line -> line.substring(3, line.indexOf('`', 3)))
        .toList();
  }
}
