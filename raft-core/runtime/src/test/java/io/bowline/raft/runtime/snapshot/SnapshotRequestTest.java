package io.bowline.raft.runtime.snapshot;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that snapshot requests are answered when the state is stuck or lost.
class SnapshotRequestTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
  private final List<SnapshotOutcome> outcomes = new ArrayList<>();

  SnapshotRequestTest() throws StorageException {}

  private void assertNotTaken(Reason reason) {
    assertThat(outcomes).extracting("reason").containsExactly(reason);
  }

  @Test
  void requestTimesOutOnceWhileApplyIsStuck() {
    environment.paused.add(Stage.APPLY);
    node.runtime.snapshot(Duration.ofSeconds(3), outcomes::add);
    environment.advance(3 * SECOND);
    assertNotTaken(Reason.TIMED_OUT);

    environment.paused.clear();
    environment.run();
    assertThat(outcomes).hasSize(1);
  }

  @Test
  void requestWithoutTimeoutWaitsOnlyWhileThereIsProgress() {
    environment.paused.add(Stage.STATE);
    node.runtime.snapshot(null, outcomes::add);
    SnapshotProgress.Operation write =
        node.runtime.snapshots().begin(SnapshotWork.Kind.TAKING, null, 1, 100);
    for (int minute = 1; minute <= 3; minute++) {
      write.setTransferredBytes(minute);
      environment.advance(60 * SECOND);
    }
    assertThat(outcomes).isEmpty();

    environment.advance(60 * SECOND);
    assertNotTaken(Reason.TIMED_OUT);
  }

  @Test
  void waitingRequestsAreBounded() {
    environment.paused.add(Stage.APPLY);
    for (int i = 0; i <= SnapshotCreator.MAX_REQUESTS; i++) {
      node.runtime.snapshot(outcomes::add);
    }
    environment.run();
    assertNotTaken(Reason.IN_PROGRESS);
  }

  private ManuallySteppedNode restartWithoutState() throws StorageException {
    node.snapshot();
    node.close();
    Path file =
        environment.files.files().stream()
            .filter(name -> name.toString().endsWith(".snapshot"))
            .findFirst()
            .orElseThrow();
    ManuallySteppedNode restarted = new ManuallySteppedNode(environment);
    restarted.machine.inRestore = () -> environment.corrupt(file, 2 * 4096);
    restarted.runtime.start();
    return restarted;
  }

  @Test
  void nodeWithoutStateRefusesAtOnce() throws StorageException {
    ManuallySteppedNode restarted = restartWithoutState();
    environment.paused.add(Stage.RAFT); // keeps the sole voter from halting
    restarted.runtime.snapshot(outcomes::add);
    environment.run();
    assertNotTaken(Reason.STATE_LOST);
    assertThat(restarted.snapshot()).isEqualTo(outcomes.getFirst());
  }

  @Test
  void soleVoterWithoutStateHaltsEvenIfItOnceHadPeers() throws StorageException {
    node.setup.storage().remember(StorageFixture.OTHER.incarnation(), new BootId(1, 1), _ -> true);
    ManuallySteppedNode restarted = restartWithoutState();
    environment.advance(SECOND);
    assertThat(restarted.runtime.haltedBecause()).contains("no other voter");
  }
}
