package io.bowline.raft.runtime.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Tests how the scrubber's target treats the snapshots of a replica.
class ReplicaRepairerTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final ManuallySteppedNode node;
  private final ReplicaRepairer repairer;
  private final SnapshotFiles snapshots;

  ReplicaRepairerTest() throws StorageException {
    node = ManuallySteppedNode.startLeader(environment);
    repairer = node.runtime.repairer();
    snapshots = Objects.requireNonNull(node.setup.storage().snapshots());
    node.propose(1);
  }

  private void repairUpTo(long index) {
    assertThat(repairer.snapshotAndCompact(index)).isNull();
    environment.run();
  }

  @Test
  void snapshotsAreVerifiedBeforeTheLog() {
    node.snapshot();

    assertThat(repairer.files()).hasSizeGreaterThan(1).first().isInstanceOf(SnapshotCheck.class);
  }

  @Test
  void repairReplacesItsSnapshotAfterThatIsFoundCorrupt() {
    repairUpTo(2);
    snapshots.damaged(snapshots.kept().getFirst());

    repairUpTo(2);

    assertThat(snapshots.kept()).extracting(EntryId::index).containsExactly(2L);
  }
}
