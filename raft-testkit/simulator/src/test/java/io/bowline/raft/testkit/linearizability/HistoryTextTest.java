package io.bowline.raft.testkit.linearizability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests recording, formatting and parsing of histories.
class HistoryTextTest {
  private final HistoryText<Call, String> text = HistoryText.ofCalls();

  @Test
  void formatsOneLinePerInvocationAndReturn() {
    List<Operation<Call, String>> history =
        List.of(
            Operation.completed(0, Call.on("c1", "add", "5"), "5", 10, 30),
            Operation.unknown(1, Call.of("put", "two words"), 20));

    assertThat(text.format(history))
        .isEqualTo("1 client 0 asks c1 add 5\n2 client 1 asks \\\\e put two\\\\swords\n1 gets 5\n");
  }

  @Test
  void rejectsMalformedHistoryWithLineNumber() {
    assertThatThrownBy(() -> text.parse("# fine\n\n1 gets 5\n")).hasMessageContaining("line 3");
    assertThatThrownBy(() -> text.parse("1 client x asks c get\n")).hasMessageContaining("line 1");
    assertThatThrownBy(() -> text.parse("1 client 1 asks c\n"))
        .hasMessageContaining("needs a key and a name");
    assertThatThrownBy(() -> text.parse("1 client 1 asks c get\n1 gets 1\n1 gets 2\n"))
        .hasMessageContaining("answered twice");
    assertThatThrownBy(() -> text.parse("1 client 1 asks c get\n1 client 1 asks c get\n"))
        .hasMessageContaining("invoked twice");
  }

  @Test
  void recorderKeepsOrderAndOmitsCallsWithoutEffect() {
    HistoryRecorder<Call, String> recorder = new HistoryRecorder<>();
    HistoryRecorder<Call, String>.Asked first = recorder.invoked(1, Call.of("write", "a"));
    HistoryRecorder<Call, String>.Asked second = recorder.invoked(2, Call.of("write", "b"));
    recorder.invoked(3, Call.of("read"));
    second.hadNoEffect();
    first.returned("ok");

    assertThat(recorder.history())
        .containsExactly(
            Operation.completed(1, Call.of("write", "a"), "ok", 1, 4),
            Operation.unknown(3, Call.of("read"), 3));
    assertThatThrownBy(() -> first.returned("ok")).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void ignoresWhitespaceAndByteOrderMarkFromEditors() {
    String clean = "1 client 0 asks c add 5\n1 gets 5\n2 client 0 asks d get\n2 gets \n";

    assertThat(
            List.of(
                clean.replace("\n", " \n"),
                clean.replace("\n", "\t \r\n"),
                clean.replace(" \n", "\n"),
                clean.replace("add ", "add  "),
                clean.indent(2),
                "\uFEFF" + clean))
        .allSatisfy(edited -> assertThat(text.parse(edited)).isEqualTo(text.parse(clean)));
  }

  @Test
  void preservesWhitespaceThatBelongsToValue() {
    for (String value : List.of("", " ", " a  ", "a\t", "a\\", "a\\ ", "a \n")) {
      List<Operation<Call, String>> history =
          List.of(Operation.completed(0, Call.of("put", value), value, 1, 2));
      String written = text.format(history);

      assertThat(text.parse(written)).isEqualTo(history);
      assertThat(text.parse(written.replace("\n", "  \n"))).isEqualTo(history);
    }
  }

  @Test
  void rejectsValueThatEndsInADanglingBackslash() {
    assertThatThrownBy(() -> text.parse("1 client 0 asks c get\n1 gets a\\\n"))
        .hasMessageContainingAll("line 2", "ends in a backslash");
  }

  @Test
  void rejectsHistoryWithoutOperations() {
    for (String empty : List.of("", " \n", "# only a comment\n")) {
      assertThatThrownBy(() -> text.parse(empty)).hasMessageContaining("no operations");
    }
  }
}
