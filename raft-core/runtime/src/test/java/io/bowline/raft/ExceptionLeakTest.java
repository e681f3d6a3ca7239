package io.bowline.raft;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests that an exception's message, which may quote a row, reaches only the node's log.
class ExceptionLeakTest {
  private static final String ROW = "a stored password";

  private final ManualGroup group = new ManualGroup();
  private final StateMachineWithHooks machine = new StateMachineWithHooks();

  ExceptionLeakTest() throws RaftException {}

  @AfterEach
  void close() {
    group.close();
  }

  private static boolean fail() {
    throw new IllegalStateException(ROW, new NumberFormatException(ROW));
  }

  private void assertRedacted(CompletableFuture<?> result) {
    group.environment.advance(MILLI);
    assertThat(result.getNow(null))
        .asString()
        .contains("IllegalStateException, caused by java.lang.NumberFormatException")
        .doesNotContain(ROW);
  }

  @Test
  void queryTellsItsCallerOnlyTheClass() throws RaftException {
    RaftNode<String, Long> node = group.open(group.builder(machine), true);
    machine.setHook("StateMachine.query", ExceptionLeakTest::fail);

    assertRedacted(node.read("any"));
    assertThat(group.warnings).singleElement().asString().contains(ROW);
  }

  @Test
  void admissionCheckTellsItsCallerOnlyTheClass() throws RaftException {
    RaftNode<String, Long> node = group.open(group.builder(machine).admit((_, _) -> fail()), true);

    assertRedacted(node.propose("any"));
    assertThat(group.warnings).singleElement().asString().contains(ROW);
  }

  @Test
  void haltTellsTheStatusAndLaterCallersOnlyTheClass() throws RaftException {
    RaftNode<String, Long> node = group.open(group.builder(machine), true);
    machine.setHook("StateMachine.apply", ExceptionLeakTest::fail);
    var _ = node.propose("fatal");
    group.environment.advance(MILLI);

    assertRedacted(node.status());
    assertRedacted(node.propose("another caller's"));
  }
}
