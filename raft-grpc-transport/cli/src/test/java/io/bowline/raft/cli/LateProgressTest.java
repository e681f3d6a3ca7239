package io.bowline.raft.cli;

import static io.bowline.raft.cli.ScriptedAdminNode.DONE;
import static io.bowline.raft.cli.ScriptedAdminNode.STATUS;
import static io.bowline.raft.cli.ScriptedAdminNode.reply;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a command's outcome is its last line, although a status call is still under way.
@Timeout(120)
class LateProgressTest {
  @Test
  void changeThatEndsDuringAProgressProbeEndsWithItsOutcome() throws Exception {
    AtomicReference<StreamObserver<AdminReply>> change = new AtomicReference<>();

    List<String> lines =
        run(
            (request, replies) -> {
              if (request.hasChange()) {
                change.set(replies);
              } else if (change.get() == null) {
                reply(replies, STATUS);
              } else { // The probe gets no answer, and the change ends meanwhile.
                reply(change.getAndSet(null), DONE);
              }
            },
            "promote",
            "n2");

    assertThat(lines).last().asString().startsWith("done");
  }

  @Test
  void archiverThatGivesUpDuringASurveyEndsWithItsOutcome(@TempDir Path archive) throws Exception {
    List<String> lines = run((_, _) -> {}, "archive", archive.toString(), "--all", "--within=1s");

    assertThat(lines).last().asString().startsWith("refused NOT_ARCHIVED");
  }

  /// Runs an admin command, and returns both of its outputs after all its threads have ended.
  private static List<String> run(
      ServerCalls.ServerStreamingMethod<AdminRequest, AdminReply> node, String... command)
      throws IOException, InterruptedException {
    ScriptedAdminNode server = new ScriptedAdminNode(node);
    List<String> args = new ArrayList<>(List.of("admin"));
    args.addAll(List.of(command));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream output = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    PrintStream before = System.out;
    System.setOut(output);
    try {
      var cli =
          BowlineMain.commandLine().setErr(new PrintWriter(output, true, StandardCharsets.UTF_8));
      ThreadGroup threads = new ThreadGroup("command");
      Thread main = new Thread(threads, () -> cli.execute(server.arguments(args)));
      main.start();
      main.join();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              Thread.getAllStackTraces().keySet().stream()
                  .noneMatch(one -> !one.isDaemon() && threads.equals(one.getThreadGroup())));
    } finally {
      System.setOut(before);
      server.close();
    }
    return bytes.toString(StandardCharsets.UTF_8).lines().toList();
  }
}
