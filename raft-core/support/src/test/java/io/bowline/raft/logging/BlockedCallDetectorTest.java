package io.bowline.raft.logging;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BlockedCallDetectorTest {
  private final ArrayDeque<Runnable> scheduled = new ArrayDeque<>();
  private final BlockedCallDetector detector = new BlockedCallDetector(scheduled::add);
  private final List<String> warnings = new ArrayList<>();
  private GuardedLogger.Diversion previous;

  @BeforeEach
  void captureWarnings() {
    previous = GuardedLogger.divert((_, text) -> warnings.add(text.get()));
  }

  @AfterEach
  void stopCapturing() {
    GuardedLogger.divert(previous);
  }

  private BlockedCallDetector.Call begin(String source) {
    return detector.begin(source, new NodeLogContext(NodeId.of("n1"), GroupId.of("g")), 5);
  }

  private void passSeconds(int seconds) {
    for (int i = 0; i < seconds; i++) {
      scheduled.remove().run();
    }
  }

  @Test
  void blockedCallIsReportedOnceUnderItsInnermostName() {
    begin("outer");
    BlockedCallDetector.Call inner = begin("inner");
    passSeconds(5);
    assertThat(warnings).isEmpty();
    passSeconds(100);
    assertThat(warnings).singleElement().asString().contains("inner has been blocked for 5 s");
    inner.end();
    passSeconds(6);
    assertThat(warnings).hasSize(2).last().asString().contains("outer has been blocked");
  }

  @Test
  void consecutiveCallsAndCallsWithProgressAreNotReported() {
    for (int i = 0; i < 10; i++) {
      BlockedCallDetector.Call call = begin("code");
      passSeconds(4);
      detector.onProgress();
      passSeconds(4);
      call.end();
    }
    assertThat(warnings).isEmpty();
  }

  @Test
  void checksStopWhileNoThreadIsInACall() {
    begin("code").end();
    begin("code").end();
    passSeconds(1);
    assertThat(scheduled).isEmpty();
    begin("code").end();
    assertThat(scheduled).hasSize(1);
  }
}
