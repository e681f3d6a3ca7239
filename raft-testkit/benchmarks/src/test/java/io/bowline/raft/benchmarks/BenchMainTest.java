package io.bowline.raft.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BenchMainTest {
  @Test
  void splitsCommandLineAtWhitespaceOnlyWhenPassedAsOneArgument() {
    assertThat(BenchMain.splitArguments("--jvm", "-Xmx1g -Xms1g"))
        .containsExactly("--jvm", "-Xmx1g -Xms1g");
    assertThat(BenchMain.splitArguments("endurance  --minutes 10"))
        .containsExactly("endurance", "--minutes", "10");
    assertThat(BenchMain.splitArguments("")).isEmpty();
  }
}
