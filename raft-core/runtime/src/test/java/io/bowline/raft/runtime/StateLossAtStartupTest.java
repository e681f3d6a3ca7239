package io.bowline.raft.runtime;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests a restore that fails before the Raft stage has started the core.
class StateLossAtStartupTest {
  private final ManualEnvironment environment = new ManualEnvironment();

  @Test
  void lastOfTwoInitialVotersHalts() throws StorageException {
    RaftStorage storage = StorageFixture.bootstrap(environment.disk, StorageFixture.SMALL);
    Membership alone =
        Membership.of(Member.voter(StorageFixture.NODE, "n1:1"))
            .naming(StorageFixture.NODE, storage.identity().incarnation());
    StorageFixture.saveBallot(storage, 1);
    StorageFixture.append(storage, 1, Entries.membership(1, 1, alone));
    storage.close();
    ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
    node.snapshot();
    node.close();

    ManuallySteppedNode restarted = restartWithoutState();

    assertThat(restarted.runtime.haltedBecause()).contains("no other voter");
  }

  @Test
  void formerSoleVoterWaitsForItsPeer() throws StorageException {
    ManuallySteppedNode node = ManuallySteppedNode.startLeader(environment);
    node.snapshot();
    node.close();
    RaftStorage storage = StorageFixture.resume(environment.files, StorageFixture.SMALL);
    Membership both = StorageFixture.bootstrapRecord(storage);
    StorageFixture.append(storage, Entries.membership(storage.log().last().index() + 1, 1, both));
    storage.close();

    ManuallySteppedNode restarted = restartWithoutState();

    assertThat(restarted.events).doesNotContain("halted");
  }

  private ManuallySteppedNode restartWithoutState() throws StorageException {
    Path snapshot =
        environment.files.files().stream()
            .filter(name -> name.toString().endsWith(".snapshot"))
            .findFirst()
            .orElseThrow();
    ManuallySteppedNode node = new ManuallySteppedNode(environment);
    node.machine.inRestore = () -> environment.corrupt(snapshot, 2 * 4096);
    environment.immediate.addAll(List.of(Stage.APPLY, Stage.RESTORE));
    node.runtime.start();
    environment.immediate.clear();
    environment.advance(SECOND);
    return node;
  }
}
