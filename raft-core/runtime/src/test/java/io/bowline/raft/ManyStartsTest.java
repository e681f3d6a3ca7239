package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.RestartableClusterFixture.BOOTSTRAP;
import static io.bowline.raft.RestartableClusterFixture.RESUME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity.Starts;
import io.bowline.raft.storage.directory.Confirmation;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.ManyStarts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests replicas that start more often than their identity file can remember, in both layouts.
class ManyStartsTest {
  private static final List<String> ALL = List.of("n1", "n2", "n3");

  private final RestartableClusterFixture members;

  ManyStartsTest(@TempDir Path root) {
    members = new RestartableClusterFixture(root);
  }

  @AfterEach
  void close() {
    members.close();
  }

  private void bootstrap(boolean hostDirectories) throws RaftException {
    members.hostDirectories = hostDirectories;
    members.openAll(BOOTSTRAP);
    awaitAppliedEverywhere("first");
  }

  private void awaitAppliedEverywhere(String command) {
    members.commit(command);
    await().until(() -> ALL.stream().allMatch(id -> members.applied(id).contains(command)));
    assertThat(members.halted).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"false, 32766", "true, 65534", "false, 2147483645", "true, 4294967293"})
  void groupServesAfterAllMembersStartedUnseen(boolean hostDirectories, long starts)
      throws Exception {
    bootstrap(hostDirectories);
    members.closeAll();
    for (String id : ALL) {
      ManyStarts.add(members.directory(id), starts);
    }

    for (String command : List.of("second", "third")) {
      members.openAll(RESUME);
      awaitAppliedEverywhere(command);
      members.closeAll();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void memberThatMissedManyStartsDoesNotFenceTheMajority(boolean hostDirectories) throws Exception {
    bootstrap(hostDirectories);
    for (int round = 0; round < 3; round++) {
      members.closeAll();
      for (String id : List.of("n1", "n2")) {
        ManyStarts.add(members.directory(id), Starts.KEPT - 2);
        members.open(id, RESUME);
      }
      members.commit("without n3");
    }

    members.open("n3", RESUME);

    awaitAppliedEverywhere("with n3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void copyIsFencedAfterItsHistoryHasMovedPastTheRememberedStart(boolean hostDirectories)
      throws Exception {
    bootstrap(hostDirectories);
    members.close("n3");
    members.copy("n3", "backup");
    members.open("n3", RESUME);
    awaitAppliedEverywhere("second");
    members.close("n3");
    ManyStarts.add(members.directory("backup"), Starts.KEPT - 1);
    members.network().isolate(NodeId.of("n3"));
    for (int i = 0; i < 2; i++) {
      members.open("n3", "backup", RESUME);
    }
    members.close("n3");
    members.network().heal();

    members.open("n3", "backup", RESUME);

    await().until(() -> members.halted.containsKey("n3"));
    assertThat(members.halted.get("n3")).contains("restored copy");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void replicaWithoutRecordsWaitsForConfirmation(boolean hostDirectories) throws Exception {
    bootstrap(hostDirectories);
    members.commit("second");
    members.close("n3");
    Path directory = members.directory("n3");
    Files.delete(directory.resolve("boots"));
    ManyStarts.add(directory, Starts.KEPT);
    await().until(() -> members.isLedBy("n1", "n2"));

    members.open("n3", RESUME);

    await()
        .until(() ->
            members.leader().status().join().members().stream()
                .anyMatch(one -> one.trouble().orElse("").contains("bowline confirm")));
    assertThat(members.halted).isEmpty();
    assertThatThrownBy(() -> Confirmation.confirm(new FileDisk(), directory))
        .isInstanceOf(DirectoryRefusedException.class);

    members.close("n3");
    Confirmation.confirm(new FileDisk(), directory);
    members.open("n3", RESUME);

    awaitAppliedEverywhere("third");
  }
}
