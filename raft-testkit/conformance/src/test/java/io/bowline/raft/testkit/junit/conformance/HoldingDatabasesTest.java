package io.bowline.raft.testkit.junit.conformance;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.faults.DiskFault;
import io.bowline.raft.testkit.junit.conformance.HoldingDatabase.Fault;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that [DurableStateConformance] and the simulator fail wrong ways to hold writes.
class HoldingDatabasesTest {
  @SuppressWarnings("JUnitMethodInvoked") // runs a test outside JUnit on purpose
  private static void runHoldingTests(Fault fault, Path root) throws Exception {
    var kit =
        new DurableStateConformance<String, Long, HoldingDatabase>() {
          @Override
          protected HoldingDatabase open(Path directory) {
            return new HoldingDatabase(fault);
          }

          @Override
          protected List<String> commands() {
            return IntStream.range(0, 12).mapToObj(i -> "word" + i / 2).toList();
          }

          @Override
          protected long fingerprint(HoldingDatabase state) {
            return state.fingerprint();
          }
        };
    kit.heldBatchesAreVisibleButWrittenOnlyAfterTheLog(root);
    kit.discardedBatchesLeaveNothing(root);
    kit.syncFailsIfItWouldMissAHeldBatch(root);
  }

  @Test
  void correctDatabasePasses(@TempDir Path root) {
    assertThatCode(() -> runHoldingTests(Fault.NONE, root)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          HOLDS_NOTHING              | holdWritesAfter(5), stored() must reflect exactly
          HOLDS_A_STORED_BATCH       | holdWritesAfter(4), stored() must reflect exactly
          ENDS_BATCH_AT_LAST_COMMAND | holdWritesAfter(12), stored() must reflect exactly
          REPORTS_NO_BYTES           | must be positive exactly if a batch is held
          SNAPSHOT_OMITS_HELD_WRITES | from a snapshot of held writes, the state is not
          DISCARD_KEEPS_WRITES       | after discardHeldWrites, the state is not
          DISCARD_KEEPS_HOLDING      | after discardHeldWrites and the remaining commands, stored()
          SYNC_IGNORES_HELD_BATCHES  | a sync must fail
          """)
  void wrongDatabaseFails(Fault fault, String message, @TempDir Path root) {
    assertThatThrownBy(() -> runHoldingTests(fault, root))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(message);
  }

  private static void crashLeaderThatHoldsAWrite(Fault fault) {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var words = cluster.serve(() -> new HoldingDatabase(fault), Codec.utf8(), Codec.int64());
    words.write("stored");
    NodeId leader = cluster.leader();
    cluster.strike(new DiskFault.DiskStall(leader, Duration.ofSeconds(1).toNanos()));
    words.write("held");
    cluster.restart(leader);
    cluster.settle();
  }

  @Test
  void simulatorRestartsACorrectDatabaseWithoutItsHeldWrites() {
    assertThatCode(() -> crashLeaderThatHoldsAWrite(Fault.NONE)).doesNotThrowAnyException();
  }

  @Test
  void simulatorFailsADatabaseAtTheFirstWriteThatItDoesNotHold() {
    assertThatThrownBy(() -> crashLeaderThatHoldsAWrite(Fault.HOLDS_NOTHING))
        .hasMessageContainingAll("DURABLE_STATE", "Keep later batches on the heap");
  }
}
