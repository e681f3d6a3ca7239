package io.bowline.raft;

import static io.bowline.raft.GoldenDataHost.GROUP;
import static io.bowline.raft.GoldenDataHost.JOINED_GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.common.LostReplica;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/// Continues the rebuilds and the destroy that [GoldenDataWriter] left unfinished with a released
/// build. As with [GoldenDataTest], never regenerate the data.
@ParameterizedClass
@ValueSource(
    strings = {
      "459a0d35",
      "33adec5a",
      "fd01f100",
      "bf041975",
      "8074054a",
      "848ca5ec",
      "4eb4bbc8",
      "712cc152",
      "e1caec45",
      "2b2b76ac",
      "6e9b7a4d"
    })
class GoldenJournalsTest {
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final GoldenDataHost n1;
  private final String release;
  @TempDir Path data;

  GoldenJournalsTest(String release) throws RaftException {
    this.release = release;
    this.n1 = new GoldenDataHost(network, "n1");
  }

  @BeforeEach
  void extract() throws IOException {
    GoldenDataArchives.extract(release, data);
  }

  @AfterEach
  void close() {
    n1.close();
    network.close();
  }

  @Test
  void decidedRebuildSetsTheWholeReplicaAsideAndStartsANewOne() throws Exception {
    Path path = data.resolve("rebuilding-group");
    LostReplica lost = lostReplica(GROUP, "group.txt");

    NodeStatus status =
        n1.group(GROUP, new ConcatenatingStateMachine()).directory(path).resume().status().join();

    assertThat(status.incarnation()).isNotEqualTo(lost.incarnation());
    assertThat(status.lastIndex()).isZero();
    assertAwaitsReplacement(path, lost);
    StorageProvider setAside =
        new SegmentedStorage(
            new FileDisk(), path.resolve("set-aside/1"), GoldenDataHost.OPTIONS, Runnable::run);
    assertThat(GoldenDataHost.describe(setAside, GROUP))
        .containsExactlyElementsOf(Files.readAllLines(data.resolve("group.txt")));
  }

  @Test
  void rebuildOfAHostDirectoryKeepsTheOldFilesUntilItsReplicasAreReplaced() throws Exception {
    Path path = data.resolve("rebuilding-host");
    var oldFiles = GoldenDataArchives.contents(path.resolve("set-aside/1"));

    HostDirectory directory = n1.hostDirectory(path);

    assertThat(directory.resumeAll(_ -> {}).join().problems()).isEmpty();
    assertThat(directory.groups()).containsExactlyInAnyOrder(GROUP, JOINED_GROUP);
    assertAwaitsReplacement(
        path, lostReplica(JOINED_GROUP, "host-joined.txt"), lostReplica(GROUP, "host-journal.txt"));
    assertThat(GoldenDataArchives.contents(path.resolve("set-aside/1")))
        .isNotEmpty()
        .isEqualTo(oldFiles);
  }

  @Test
  void interruptedDestroyIsFinishedAndSparesTheOtherGroup() throws Exception {
    Path path = data.resolve("destroying-host");
    List<GroupId> cleanedUp = new ArrayList<>();

    HostDirectory directory = n1.hostDirectory(path, cleanedUp::add);

    assertThat(cleanedUp).containsExactly(JOINED_GROUP);
    assertThat(path.resolve("destroyed")).isEmptyDirectory();
    assertThat(directory.groups()).containsExactly(GROUP);
    RaftNode<String, String> node =
        n1.group(GROUP, new ConcatenatingStateMachine()).storage(directory.place(GROUP)).resume();
    assertThat(GoldenDataHost.read(node)).isEqualTo("abcde");
  }

  private LostReplica lostReplica(GroupId group, String listing) throws IOException {
    return new LostReplica(group, GoldenDataWriter.incarnationIn(data.resolve(listing)));
  }

  private static void assertAwaitsReplacement(Path path, LostReplica... lost) throws IOException {
    RebuildJournal journal = new RebuildJournal(new FileDisk(), path);
    assertThat(journal.phase()).isEqualTo(RebuildJournal.Phase.REPLACING);
    assertThat(journal.replicas()).containsExactly(lost);
  }
}
