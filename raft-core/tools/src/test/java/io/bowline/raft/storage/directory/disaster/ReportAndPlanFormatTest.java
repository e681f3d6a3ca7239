package io.bowline.raft.storage.directory.disaster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReportAndPlanFormatTest {
  private static final Path GOLDEN = Path.of("src/test/resources/golden");

  private final Disaster left = new Disaster();
  private Disaster.Files log;
  private Report report;
  private String text;

  @BeforeEach
  void describeAHost() {
    log = left.log("n1", "0@0 5@1 6@2 9@3").recoveredAt("6@2").onceHeld("12@3").haltedAt(8);
    left.add(Kind.DATABASE, "n1", "4@1").members();
    left.peerStarts.put(-5L, new BootId(3, -4));
    left.replacements.add(new Replacement(Disaster.GROUP, Disaster.OLD_ID, new EntryId(5, 1), 2));
    left.levels.add(Choices.Levels.parse("g=3,1"));
    report = left.reports().getFirst();
    text = ReportFormat.encode(report);
  }

  @Test
  void reportOfTheFirstVersionStaysReadable() throws IOException {
    Report old =
        ReportFormat.decode("n1.report", Files.readString(GOLDEN.resolve("disaster-report-1.txt")));

    assertThat(old.sources().getFirst().comparable())
        .isEqualTo(report.sources().getFirst().with(Source.Flag.OUTVOTED).comparable());
    log.inFirstVersion();
    assertThat(old).isEqualTo(left.reports().getFirst());
  }

  @Test
  void reportAndPlanOfTheSecondVersionAreAsciiAndStayReadable() throws IOException {
    log.with(Source.Flag.OUTVOTED);
    left.from = NodeId.of("n1");
    left.stopBefore = new EntryId(8, 3);
    String goldenReport = Files.readString(GOLDEN.resolve("disaster-report-2.txt"));
    String goldenPlan = Files.readString(GOLDEN.resolve("disaster-plan-2.txt"));

    assertThat(ReportFormat.encode(left.reports().getFirst()))
        .matches("\\p{ASCII}*")
        .isEqualTo(goldenReport);
    assertThat(ReportFormat.decode("n1.report", goldenReport)).isEqualTo(left.reports().getFirst());
    assertThat(PlanFormat.decode(goldenPlan)).isEqualTo(left.plan());
  }

  @Test
  void lineEndsAByteOrderMarkAndBlanksDoNoHarm() {
    Plan plan = left.plan();

    assertThat(ReportFormat.decode("n1.report", asFromWindows(text))).isEqualTo(report);
    assertThat(PlanFormat.decode(asFromWindows(PlanFormat.encode(plan)))).isEqualTo(plan);
  }

  @Test
  void otherOutputOfATerminalAroundTheTextIsIgnored() {
    String plan = PlanFormat.encode(left.plan());

    assertThat(ReportFormat.decode("n1.report", asInATerminal(text))).isEqualTo(report);
    assertThat(PlanFormat.decode(asInATerminal(plan))).isEqualTo(left.plan());
    assertThat(SealedText.checksumOf(asInATerminal(plan))).isEqualTo(SealedText.checksumOf(plan));
    assertRefused(asInATerminal(text.replace("9@3", "8@3")), "was edited");
  }

  @Test
  void noBreakSpacesOfAPastedTextAreIgnored() {
    String pasted = text.replace("\n", " \n").replace(' ', '\u00A0');

    assertThat(ReportFormat.decode("n1.report", pasted)).isEqualTo(report);
  }

  private static String asInATerminal(String text) {
    return "bowline disaster report data/n1\nverifying data/n1\n\u001b[?2004l"
        + text
        + "Connection to host1 closed.\n$ ";
  }

  @Test
  void secondReportInOneFileIsNotOverlooked() {
    assertRefused(text + text, "several");
    assertRefused(text + text.substring(0, 50), "several");
  }

  private static String asFromWindows(String text) {
    return "\uFEFF" + text.replace("\n", " \r\n") + "\r\n";
  }

  @Test
  void reportThatIsCutAnywhereOrLacksAnyLineIsRefused() {
    for (int end = 0; end < text.strip().length(); end++) {
      assertRefused(text.substring(0, end), "n1.report is ");
    }
    for (int i = 1; i < text.lines().count(); i++) {
      List<String> lines = new ArrayList<>(text.lines().toList());
      lines.remove(i);
      assertRefused(String.join("\n", lines), "copy it again");
    }
  }

  @Test
  void editedForeignAndNewerReportsAreRefused() {
    assertRefused(text.replace("9@3", "8@3"), "was edited");
    assertRefused(PlanFormat.encode(left.plan()), "is not a report");
    assertRefused(text.replace("report 2", "report 3"), "another release");
    assertRefused(SealedText.seal("report", List.of("directory shop")), "is malformed");
  }

  private static void assertRefused(String text, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ReportFormat.decode("n1.report", text))
        .withMessageContaining(message);
  }

  @Test
  void planWhoseTextDiffersFromTheDecisionsOfThisReleaseIsRefused() {
    List<String> lines =
        SealedText.open("plan", "shop.plan", PlanFormat.encode(left.plan())).stream()
            .map(line -> line.replace("recovers", "restores"))
            .toList();

    assertThatIllegalArgumentException()
        .isThrownBy(() -> PlanFormat.decode(SealedText.seal("plan", lines)))
        .withMessageContaining("would decide otherwise");
  }

  @Test
  void planWhoseOtherLinesAreWordedDifferentlyIsAccepted() {
    Plan plan = left.plan();
    List<String> lines =
        SealedText.open("plan", "shop.plan", PlanFormat.encode(plan)).stream()
            .filter(line -> !line.startsWith("# in total"))
            .map(line -> line.replace("# verdict", "# warning"))
            .toList();

    assertThat(lines).anyMatch(line -> line.matches("# warning +g probably loses writes.*"));
    assertThat(PlanFormat.decode(SealedText.seal("plan", lines))).isEqualTo(plan);
  }

  /// Preview 14 counted overwritten entries, and called every damaged log open-ended.
  @Test
  void sourcesThatDifferOnlyInTheirSeenEndsMatch() {
    Source earlier = sourceOf("0@0 5@1", "38@1", Source.Flag.OPEN_ENDED).comparable();

    assertThat(sourceOf("0@0 5@1", "9@1").comparable()).isEqualTo(earlier);
    assertThat(sourceOf("0@0 6@1", "9@1").comparable()).isNotEqualTo(earlier);
  }

  private static Source sourceOf(String entries, String seen, Source.Flag... flags) {
    Disaster one = new Disaster();
    one.log("n1", entries).onceHeld(seen).with(flags);
    return one.plan("n2", "n3").reports().getFirst().sources().getFirst();
  }

  @Test
  void anyTextSurvivesAsAField() {
    List<String> values = List.of("-", "a b,c", "%2D", "line\nbreak", "é+\u001b");

    SealedText.Fields fields = new SealedText.Fields(SealedText.line(values, null, "-"));

    assertThat(fields.list(value -> value)).isEqualTo(values);
    assertThat(fields.list(value -> value)).isEmpty();
    assertThat(fields.text()).isEqualTo("-");
  }
}
