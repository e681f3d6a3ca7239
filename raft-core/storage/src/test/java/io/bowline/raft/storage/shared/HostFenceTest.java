package io.bowline.raft.storage.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that all replicas in a restored copy of a host directory are fenced (barred from running)
/// together, and that the directory can then hold new replicas.
class HostFenceTest extends SharedLogTestBase {
  private static final GroupId C = GroupId.of("c");

  @Test
  void markingOneReplicaAsACopyDisablesAllOthersWhetherOpenOrClosed() throws IOException {
    SharedLog log = open(temp);
    RaftStorage running = createReplica(log, B);
    List<IOException> failures = new ArrayList<>();
    running.onFailure(failures::add);
    createReplica(log, C).close();

    createReplica(log, A).fence("restored copy");

    assertThat(failures).singleElement().asString().contains("restored copy");
    assertThat(StorageFixture.trySaveBallot(running, new Ballot(2, null)))
        .hasMessageContaining("fenced");
    SharedLog restarted = open(copyOf(temp));
    for (GroupId group : List.of(A, B, C)) {
      assertThatThrownBy(() -> resume(restarted, group)).hasMessageContaining("fenced");
    }
  }

  @Test
  void allReplicasAreFencedBeforeAnyListenerRunsOrThrows() throws IOException {
    SharedLog log = open(temp);
    List<RaftStorage> running = List.of(createReplica(log, B), createReplica(log, C));
    List<Boolean> allFenced = new ArrayList<>();
    for (RaftStorage storage : running) {
      storage.onFailure(_ -> {
        allFenced.add(running.stream().allMatch(one -> one.identity().fenced()));
        throw new IllegalStateException("broken listener");
      });
    }

    createReplica(log, A).fence("restored copy");

    assertThat(allFenced).containsExactly(true, true);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void replacementOfACopiedReplicaGetsADifferentIdPrefix(boolean restart) throws IOException {
    SharedLog log = open(temp);
    RaftStorage copy = createReplica(log, A);
    copy.fence("restored copy");
    copy.close();
    log.destroy(A);

    RaftStorage replacement = createReplica(restart ? open(copyOf(temp)) : log, A);

    assertThat(prefix(replacement)).isNotEqualTo(prefix(copy));
  }

  @Test
  void newReplicasStayUsableIfAnOldOneIsFencedAgainAndShareAnIdPrefixAfterRestart()
      throws IOException {
    SharedLog log = open(temp);
    RaftStorage copy = createReplica(log, A);
    copy.fence("reported by n2");
    RaftStorage fresh = createReplica(log, B);

    copy.fence("reported by n3");

    append(fresh, 1, 1, 1, 10);
    SharedLog restarted = open(copyOf(temp));
    assertThat(prefix(createReplica(restarted, C))).isEqualTo(prefix(resume(restarted, B)));
  }

  @Test
  void restartDeletesSnapshotsOfAReplicaCreatedAndDestroyedAfterFencing() throws IOException {
    SharedLog log = open(temp);
    createReplica(log, A).fence("restored copy");
    RaftStorage fresh = createReplica(log, B);
    fresh.close();
    log.destroy(B);
    log.close();
    Path leftover =
        Files.createDirectories(temp.resolve("snapshots/" + fresh.identity().incarnation()));

    open(temp);

    assertThat(leftover).doesNotExist();
  }

  private static long prefix(RaftStorage storage) {
    return storage.identity().incarnation().high();
  }
}
