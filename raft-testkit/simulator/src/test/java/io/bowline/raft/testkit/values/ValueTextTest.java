package io.bowline.raft.testkit.values;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ValueTextTest {
  private record Line(String item, long cents) {}

  private record Invoice(String customer, List<Line> lines, long total) {}

  private static Invoice invoice(String item, long cents, long total) {
    return new Invoice("ada", List.of(new Line("x".repeat(100), 1), new Line(item, cents)), total);
  }

  @Test
  void differenceOfLongValuesNamesTheFirstField() {
    Invoice expected = invoice("tea", 250, 251);

    assertThat(ValueText.difference(invoice("tea", 259, 260), expected))
        .startsWith("; they first differ in lines.cents: ")
        .contains("cents=259", "cents=250");
    assertThat(ValueText.difference(invoice("tea", 250, 2510), expected))
        .startsWith("; they first differ in total: ");
  }

  @Test
  void differenceOutsideAnyFieldGivesItsPositionUnlessThatIsObvious() {
    String rest = "]".repeat(100) + "\n";

    assertThat(ValueText.difference("a" + rest, "b" + rest)).isEmpty();
    assertThat(ValueText.difference(rest + "a", rest))
        .startsWith("; they first differ at character 101: ")
        .hasLineCount(1);
  }

  @Test
  void shortOrEqualValuesNeedNoDifference() {
    assertThat(ValueText.difference(new Line("tea", 1), new Line("tea", 2))).isEmpty();
    assertThat(ValueText.difference(invoice("tea", 1, 2), invoice("tea", 1, 2))).isEmpty();
  }
}
