package io.bowline.raft.cli.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StateReporterTest {
  @Test
  void stateIsNotRepeatedWhenOnlyItsNumbersChange() {
    List<String> lines = new ArrayList<>();
    StateReporter reporter = new StateReporter(lines::add);

    List.of("n1 halted 9 s ago", "n1 halted 10 s ago", "n2 halted 1 s ago", "", "n2 halted 2 s ago")
        .forEach(reporter::report);

    assertThat(lines)
        .containsExactly("n1 halted 9 s ago", "n2 halted 1 s ago", "n2 halted 2 s ago");
  }
}
