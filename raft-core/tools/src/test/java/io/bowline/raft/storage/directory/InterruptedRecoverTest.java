package io.bowline.raft.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.GoldenDataArchives;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a plan finishes a directory in which preview 16's `recover` was interrupted.
class InterruptedRecoverTest {
  @TempDir Path root;

  @BeforeEach
  void extract() throws IOException {
    GoldenDataArchives.extract("2b2b76ac-recover", root);
  }

  @ParameterizedTest
  @ValueSource(strings = {"recover-own-12", "recover-own-24"})
  void groupDirectoryNamesTheRemedyAndKeepsItsEntries(String name) throws IOException {
    Path directory = root.resolve(name);
    assertThatThrownBy(() -> resume(directory))
        .hasMessageContaining("bowline disaster has replaced");
    assertThatThrownBy(() -> Renewal.renew(new FileDisk(), directory, new SplittableRandom(1)))
        .hasMessageContaining("finish it with bowline disaster");

    new DisasterDrill().run(directory);

    try (RaftStorage storage = resume(directory)) {
      assertRecovered(storage.log());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"recover-host-10", "recover-host-25"})
  void hostDirectoryKeepsTheEntriesOfEveryGroup(String name) throws IOException {
    new DisasterDrill().run(root.resolve(name));

    assertThat(SharedLogInspection.of(new FileDisk(), root.resolve(name)))
        .hasSize(3)
        .allSatisfy(group -> assertRecovered(group.log()));
  }

  private static RaftStorage resume(Path directory) throws IOException {
    return new SegmentedStorage(new FileDisk(), directory, StorageOptions.defaults(), Runnable::run)
        .resume(ClusterId.of("shop"), GroupId.of("a"), NodeId.of("n1"), new SplittableRandom(1));
  }

  private static void assertRecovered(LogShape log) {
    assertThat(log.runs()).extracting(run -> run.last()).containsExactly(3L, 4L);
    assertThat(log.memberships())
        .singleElement()
        .matches(at -> at.membership().members().size() == 1);
  }
}
