package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.HostView;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a command's outcome is its last line, although a status call is still under way. */
@Timeout(120)
class LateProgressTest {
  private static final String SERVICE = "bowline.raft.v1.Admin";
  private static final MethodDescriptor<AdminRequest, AdminReply> ASK =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(AdminRequest.getDefaultInstance()),
              ProtoUtils.marshaller(AdminReply.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
          .setFullMethodName(SERVICE + "/Ask")
          .build();
  private static final AdminReply STATUS =
      AdminReply.newBuilder()
          .setStatus(
              HostView.newBuilder()
                  .setNode("n1")
                  .addGroups(GroupView.newBuilder().setGroup("g").setMayFail(0)))
          .build();
  private static final AdminReply DONE =
      AdminReply.newBuilder()
          .setOutcome(AdminOutcome.newBuilder().setKind(AdminOutcome.Kind.DONE))
          .build();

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
    List<String> lines =
        run((request, replies) -> {}, "archive", archive.toString(), "--all", "--within=1s");

    assertThat(lines).last().asString().startsWith("refused NOT_ARCHIVED");
  }

  private static void reply(StreamObserver<AdminReply> replies, AdminReply reply) {
    replies.onNext(reply);
    replies.onCompleted();
  }

  /** Runs an admin command, and returns both of its outputs after all its threads have ended. */
  private static List<String> run(
      ServerCalls.ServerStreamingMethod<AdminRequest, AdminReply> node, String... command)
      throws IOException, InterruptedException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .directExecutor()
            .addService(
                ServerServiceDefinition.builder(SERVICE)
                    .addMethod(ASK, ServerCalls.asyncServerStreamingCall(node))
                    .build())
            .build()
            .start();
    List<String> args = new ArrayList<>(List.of("admin"));
    args.addAll(List.of(command));
    args.addAll(List.of("--plaintext", "--nodes=127.0.0.1:" + server.getPort()));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream output = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    PrintStream before = System.out;
    System.setOut(output);
    try {
      var cli =
          BowlineMain.commandLine().setErr(new PrintWriter(output, true, StandardCharsets.UTF_8));
      ThreadGroup threads = new ThreadGroup("command");
      Thread main = new Thread(threads, () -> cli.execute(args.toArray(String[]::new)));
      main.start();
      main.join();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () ->
                  Thread.getAllStackTraces().keySet().stream()
                      .noneMatch(one -> !one.isDaemon() && threads.equals(one.getThreadGroup())));
    } finally {
      System.setOut(before);
      server.shutdownNow();
    }
    return bytes.toString(StandardCharsets.UTF_8).lines().toList();
  }
}
