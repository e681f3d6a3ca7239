package io.bowline.raft.cli;

import static io.bowline.raft.cli.ScriptedAdminNode.DONE;
import static io.bowline.raft.cli.ScriptedAdminNode.STATUS;
import static io.bowline.raft.cli.ScriptedAdminNode.reply;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.cli.remote.AdminRequestRunner;
import io.bowline.raft.grpc.proto.AdminEvent;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests what a script meets and an operator rarely does: a busy node, a signal, a closed pipe.
@Timeout(60)
class CommandsInScriptsTest {
  private static final String BUSY = "another snapshot is being written";
  private static final AdminReply FOLLOWER =
      AdminReply.newBuilder()
          .setStatus(
              HostView.newBuilder().setNode("n2").addGroups(GroupView.newBuilder().setGroup("g")))
          .build();

  @TempDir Path directory;

  @Test
  void backupWaitsForAnotherSnapshot() throws IOException {
    try (ScriptedAdminNode node = refusingTwice(STATUS, "IN_PROGRESS", BUSY)) {
      assertThat(CommandOutput.of(node.arguments(backup())).exit()).isZero();
    }
  }

  @Test
  void backupFailsWithoutALeader() throws IOException {
    try (ScriptedAdminNode node = refusingTwice(FOLLOWER, "IN_PROGRESS", BUSY)) {
      CommandOutput output = CommandOutput.of(node.arguments(backup("--within", "2s")));

      assertThat(output.exit()).isEqualTo(1);
      assertThat(output.out() + output.err()).contains("give --only");
    }
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void backupFailsIfTheLeaderCannotConfirmAReadIndex() throws IOException {
    AdminReply deposed =
        AdminReply.newBuilder().setOutcome(AdminRequestRunner.refused("NOT_LEADER", "")).build();
    try (ScriptedAdminNode node =
        new ScriptedAdminNode((request, replies) ->
            reply(
                replies,
                request.hasStatus() ? STATUS : request.getBackupConfirmed() ? deposed : DONE))) {
      assertThat(CommandOutput.of(node.arguments(backup("--within", "1s"))).exit()).isEqualTo(1);
      assertThat(CommandOutput.of(node.arguments(backup("--only"))).exit()).isZero();
    }
  }

  @Test
  void backupOfAFollowerWaitsForAnotherSnapshotAndWarnsOnce() throws IOException {
    try (ScriptedAdminNode node = refusingTwice(FOLLOWER, "IN_PROGRESS", BUSY)) {
      CommandOutput output = CommandOutput.of(node.arguments(backup("--only")));

      assertThat(output.exit()).isZero();
      assertThat(output.err()).containsOnlyOnce("n2 is not the leader");
    }
  }

  @Test
  void snapshotWaitsForAnotherSnapshot() throws IOException {
    try (ScriptedAdminNode node = refusingTwice(STATUS, "IN_PROGRESS", BUSY)) {
      assertThat(CommandOutput.of(node.arguments(List.of("admin", "snapshot"))).exit()).isZero();
    }
  }

  @Test
  void backupDoesNotRepeatASnapshotThatFailed() throws IOException {
    String message = "no snapshot could be taken (FAILED): order 7 is open (IN_PROGRESS)";
    try (ScriptedAdminNode node = refusingTwice(STATUS, "NO_SNAPSHOT", message)) {
      assertThat(CommandOutput.of(node.arguments(backup())).exit()).isEqualTo(1);
    }
  }

  @Test
  @Tag("slow")
  void backupLeavesNoFileAfterSigterm() throws Exception {
    CountDownLatch requested = new CountDownLatch(1);
    try (ScriptedAdminNode node =
        new ScriptedAdminNode((request, replies) -> {
          if (request.hasBackup()) {
            requested.countDown();
          } else {
            reply(replies, STATUS);
          }
        })) {
      List<String> command = new ArrayList<>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      command.addAll(List.of("-cp", System.getProperty("java.class.path")));
      command.add(BowlineMain.class.getName());
      command.addAll(List.of(node.arguments(backup())));
      Process process = new ProcessBuilder(command).start();
      try {
        requested.await();
        assertThat(directory).isDirectoryContaining("glob:**.part");
      } finally {
        process.toHandle().destroy();
        process.waitFor();
      }
    }

    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"members --watch", "doctor --watch", "admin events"})
  void endlessCommandEndsWhenItsOutputIsClosed(String command) throws IOException {
    AtomicInteger failedWrites = new AtomicInteger();
    OutputStream closedPipe =
        new OutputStream() {
          @Override
          public void write(int one) throws IOException {
            failedWrites.incrementAndGet();
            throw new IOException("Broken pipe");
          }
        };
    AdminReply event = AdminReply.newBuilder().setEvent(AdminEvent.getDefaultInstance()).build();
    PrintStream before = System.out;
    try (ScriptedAdminNode node =
        new ScriptedAdminNode(
            (request, replies) -> reply(replies, request.hasEvents() ? event : STATUS))) {
      System.setOut(new PrintStream(closedPipe, true, UTF_8));
      BowlineMain.commandLine().execute(node.arguments(List.of(command.split(" ", -1))));
    } finally {
      System.setOut(before);
    }

    assertThat(failedWrites).hasPositiveValue();
  }

  private List<String> backup(String... options) {
    List<String> command = new ArrayList<>(List.of("admin", "backup"));
    command.add(directory.resolve("g.backup").toString());
    command.addAll(List.of(options));
    return command;
  }

  private static ScriptedAdminNode refusingTwice(AdminReply status, String reason, String message)
      throws IOException {
    AdminReply refusal =
        AdminReply.newBuilder().setOutcome(AdminRequestRunner.refused(reason, message)).build();
    AtomicInteger attempts = new AtomicInteger();
    return new ScriptedAdminNode((request, replies) -> {
      if (request.hasBackup() || request.hasSnapshot()) {
        reply(replies, attempts.incrementAndGet() <= 2 ? refusal : DONE);
      } else {
        reply(replies, status);
      }
    });
  }
}
