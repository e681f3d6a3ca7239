package io.bowline.raft.runtime.handshake;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests that a handshake failure is reported once, although the peer retries every few seconds.
class PeerDiagnosticsTest {
  private static final NodeId N2 = NodeId.of("n2");

  @Test
  void alternatingFailuresAreEachReportedOnce() {
    PeerDiagnostics diagnostics = new PeerDiagnostics();

    assertThat(
            Stream.of("mine", "theirs", "mine", "mine", "theirs", "third")
                .filter(what -> diagnostics.recordFailure(N2, what)))
        .containsExactly("mine", "theirs", "third");
    assertThat(diagnostics.lastFailure(N2)).isEqualTo("third");

    diagnostics.clearFailures(N2);
    assertThat(diagnostics.recordFailure(N2, "third")).isTrue();
  }

  @Test
  void dropsTheOldestFailureWhenFull() {
    PeerDiagnostics diagnostics = new PeerDiagnostics();
    for (int i = 0; i <= PeerDiagnostics.MAX_FAILED_PEERS; i++) {
      assertThat(diagnostics.recordFailure(NodeId.of("x" + i), "a copy")).isTrue();
    }

    assertThat(diagnostics.lastFailure(NodeId.of("x0"))).isNull();
    assertThat(diagnostics.recordFailure(NodeId.of("x1"), "a copy")).isFalse();
  }
}
