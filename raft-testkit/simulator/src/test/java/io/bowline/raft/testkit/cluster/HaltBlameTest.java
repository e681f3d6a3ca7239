package io.bowline.raft.testkit.cluster;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.workload.Ledger;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests whom an unexplained halt accuses. The simulator decides by the reason's text, which only a
/// bug in Bowline produces, so the test also checks that the runtime's source still has that text.
class HaltBlameTest {
  private static final Path RUNTIME =
      Path.of("../../raft-core/runtime/src/main/java/io/bowline/raft/runtime");

  private static void assertHaltAccuses(FailureKind kind, String reason) {
    Cluster cluster = new Cluster(new Simulation(1), ClusterSettings.faultFree(1, 1), new Ledger());
    cluster.start();
    SimulatedNode node = cluster.node(0);

    assertViolation(kind, "NODE_RUNS", () -> node.halted(node.life(), reason));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          NodeLoop.java                   | 'the Raft stage threw '
          NodeLoop.java                   | a write to the log failed (
          EffectRunner.java               | 'entries from index '
          log/LogWriter.java              | 'the log stage threw '
          handshake/HandshakeStage.java   | 'the code that runs the handshake with peers threw '
          handshake/HandshakeStage.java   | the file '
          apply/ApplyPipeline.java        | 'the committed entry at index '
          apply/ApplyFailureMessages.java | this is a bug in Bowline; restart the process
          """)
  void haltInOwnCodeAccusesBowline(String file, String text) {
    assertThat(RUNTIME.resolve(file)).content().contains('"' + text + '"');

    assertHaltAccuses(FailureKind.BOWLINE, text);
  }

  @Test
  void serviceExceptionThatQuotesSuchAReasonAccusesTheService() {
    assertHaltAccuses(
        FailureKind.SERVICE,
        "applying the command at index 7 threw java.io.IOException: the file 'a' is missing");
  }
}
