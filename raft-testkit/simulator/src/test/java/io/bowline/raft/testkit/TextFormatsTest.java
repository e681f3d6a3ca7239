package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.linearizability.Call;
import io.bowline.raft.testkit.linearizability.HistoryText;
import io.bowline.raft.testkit.shrink.PlanFile;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests that schedules, plans and histories mean the same however they were typed.
class TextFormatsTest {
  private static final String SCHEDULE =
      """
      1s for 0.5s Crash node=n1
      60s for 2s Partition side=n1,n2 out=true in=false
      """;
  private static final String PLAN =
      "# seed=0x5DEE nodes=3 length=PT90S areas=NETWORK,DISK\n" + SCHEDULE;
  private static final String HISTORY =
      """
      1 client 0 asks k put café
      2 client 1 asks k get
      2 gets café
      """;

  @Test
  void scheduleSurvivesEditing() {
    assertSameResult(FaultSchedule::parse, SCHEDULE, retyped(SCHEDULE));
  }

  @Test
  void planSurvivesEditing() {
    assertSameResult(PlanFile::parse, PLAN, retyped(PLAN));
  }

  @Test
  void historySurvivesEditing() {
    // Parsed operations have line numbers as their times, and only their order has a meaning.
    HistoryText<Call, String> form = HistoryText.ofCalls();
    assertSameResult(
        text -> form.format(form.parse(text)),
        HISTORY,
        List.of(
            HISTORY.replace(" client ", "\tclient  "),
            HISTORY.replace(" k ", "  k  "),
            HISTORY.replace(" gets", "   gets")));
  }

  private static List<String> retyped(String clean) {
    return List.of(
        clean.replace(" ", "  \t"),
        clean.replace(' ', '\u00A0'),
        clean.replace(",", " , "),
        clean.replace("\n", " # note\n"),
        clean.replace("0.5s", "500ms").replace("60s", "1m").replace("2s", "PT2S"),
        clean.replace("PT90S", "1m30s").replace("DISK", "disk").replace("true", "TRUE"));
  }

  private void assertSameResult(
      Function<String, Object> parser, String clean, List<String> retyped) {
    Object expected = parser.apply(clean);
    List<String> texts = new ArrayList<>(retyped);
    Stream.of("\r\n", "\r", " \t\n", "\n\n").forEach(end -> texts.add(clean.replace("\n", end)));
    texts.addAll(List.of("\uFEFF" + clean, "\n# note\n" + clean, clean.indent(2), clean.strip()));
    for (String text : texts) {
      assertThat(parser.apply(text)).as(text).isEqualTo(expected);
    }
  }
}
