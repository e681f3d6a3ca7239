package io.bowline.raft.cli.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a replica is named as odd only if a majority is against it. */
class DivergenceFindingTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ab bc | b differs from a and c in X.",
        "ba bc be da dc de bd | b and d differ from a and c and e in X.",
        "ab | a, b differ in X, and no majority",
        "ab bc ac | a, b, c differ in X, and no majority",
        "ac ad bc bd | a, b, c, d differ in X, and no majority"
      })
  void namesTheOddReplicas(String differingPairs, String expected) {
    Divergence divergence = new Divergence("g");
    assertThat(divergence.finding()).isEmpty();
    for (String pair : differingPairs.split(" ", -1)) {
      divergence.add(pair.substring(0, 1), pair.substring(1), "X");
    }

    assertThat(divergence.finding().orElseThrow().text())
        .startsWith("group g has diverged: " + expected);
  }
}
