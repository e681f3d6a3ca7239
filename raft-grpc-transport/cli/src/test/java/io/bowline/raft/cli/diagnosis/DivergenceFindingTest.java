package io.bowline.raft.cli.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that a replica is named as odd only if a majority of the voters is against it.
class DivergenceFindingTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "3 | 0 | 12 23 | n2 differs from n1 and n3 in X.",
        "5 | 0 | 21 23 25 41 43 45 24 | n2 and n4 differ from n1 and n3 and n5 in X.",
        "3 | 0 | 12 | n1, n2 differ in X, and no majority",
        "3 | 0 | 12 23 13 | n1, n2, n3 differ in X, and no majority",
        "4 | 0 | 13 14 23 24 | n1, n2, n3, n4 differ in X, and no majority",
        "5 | 0 | 12 23 | n1, n2, n3 differ in X, and no majority",
        "3 | 1 | 12 13 42 43 | n1 and n4 differ from n2 and n3 in X.",
        "3 | 2 | 12 13 42 43 52 53 | n1 and n4 and n5 differ from n2 and n3 in X.",
        "2 | 1 | 12 23 | n1, n2, n3 differ in X, and no majority"
      })
  void namesTheOddReplicas(int voters, int learners, String differingPairs, String expected) {
    SurveyFixture cluster =
        new SurveyFixture(
            IntStream.range(0, voters + learners)
                .mapToObj(i -> i < voters ? "VOTER" : "LEARNER")
                .toArray(String[]::new));
    assertThat(Divergence.reportedIn(groupOf(cluster)).finding()).isEmpty();
    for (String pair : differingPairs.split(" ", -1)) {
      cluster.replica("n" + pair.charAt(0)).putDivergedFrom("n" + pair.charAt(1), "X");
    }

    assertThat(Divergence.reportedIn(groupOf(cluster)).finding().orElseThrow().text())
        .startsWith("group g has diverged: " + expected);
  }

  private static GroupCondition groupOf(SurveyFixture cluster) {
    return GroupCondition.all(cluster.survey()).getFirst();
  }
}
