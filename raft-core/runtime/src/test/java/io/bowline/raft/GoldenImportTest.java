package io.bowline.raft;

import static io.bowline.raft.GoldenDataHost.GROUP;
import static io.bowline.raft.GoldenDataWriter.IMPORTED_EMPTY_DIRECTORY;
import static io.bowline.raft.GoldenDataWriter.IMPORTED_FILES;
import static io.bowline.raft.GoldenDataWriter.IMPORTED_INDEX;
import static io.bowline.raft.GoldenDataWriter.IMPORTED_TERM;
import static io.bowline.raft.GoldenDataWriter.SETTINGS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/// Starts the first node on the directories into which [GoldenDataWriter] imported files with a
/// released build. As with [GoldenDataTest], never regenerate the data.
@ParameterizedClass
@ValueSource(strings = {"4eb4bbc8", "712cc152", "e1caec45", "2b2b76ac", "6e9b7a4d"})
class GoldenImportTest {
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final GoldenDataHost n1;
  private final String release;
  @TempDir Path data;
  @TempDir Path restored;

  GoldenImportTest(String release) throws RaftException {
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
  void nodeStartsOnAnImportedGroupDirectory() throws Exception {
    assertContinuesFromTheImport(
        n1.group(GROUP, new RestoredFiles()).directory(data.resolve("imported-group")).resume());
  }

  @Test
  void nodeStartsOnAnImportedHostDirectory() throws Exception {
    HostDirectory directory = n1.hostDirectory(data.resolve("imported-host"));

    assertThat(directory.groups()).containsExactly(GROUP);
    assertContinuesFromTheImport(
        n1.group(GROUP, new RestoredFiles()).storage(directory.place(GROUP)).resume());
  }

  private void assertContinuesFromTheImport(RaftNode<String, String> node) throws IOException {
    assertThat(GoldenDataHost.read(node)).isEqualTo("ab");
    assertThat(GoldenDataArchives.contents(restored)).hasSameSizeAs(IMPORTED_FILES);
    IMPORTED_FILES.forEach(
        (name, text) -> assertThat(restored.resolve(name)).content().isEqualTo(text));
    assertThat(restored.resolve(IMPORTED_EMPTY_DIRECTORY)).isEmptyDirectory();

    NodeStatus status = node.status().join();
    assertThat(status.lastIndex()).isGreaterThan(IMPORTED_INDEX);
    assertThat(status.term()).isGreaterThan(IMPORTED_TERM);
    assertThat(status.membership().describe()).containsExactly("n1 VOTER n1:1");
    assertThat(status.membership().settings()).isEqualTo(SETTINGS.withLevels(3, 2));
    assertThat(node.propose("c").join().orElseThrow()).isEqualTo("abc");
  }

  private final class RestoredFiles extends ConcatenatingStateMachine {
    @Override
    public void restore(InputStream state) throws IOException {
      DirectorySnapshot.read(state, restored);
      journal = Files.readString(restored.resolve("journal"));
    }
  }
}
