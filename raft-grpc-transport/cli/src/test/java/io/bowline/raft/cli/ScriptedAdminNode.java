package io.bowline.raft.cli;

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
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;

/// An admin service on the loopback address, whose replies the test chooses.
final class ScriptedAdminNode implements AutoCloseable {
  /// The status of a node that leads the group "g".
  static final AdminReply STATUS =
      AdminReply.newBuilder()
          .setStatus(
              HostView.newBuilder()
                  .setNode("n1")
                  .addGroups(GroupView.newBuilder().setGroup("g").setMayFail(0)))
          .build();

  static final AdminReply DONE =
      AdminReply.newBuilder()
          .setOutcome(AdminOutcome.newBuilder().setKind(AdminOutcome.Kind.DONE))
          .build();

  private static final String SERVICE = "bowline.raft.v1.Admin";
  private static final MethodDescriptor<AdminRequest, AdminReply> ASK =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(AdminRequest.getDefaultInstance()),
              ProtoUtils.marshaller(AdminReply.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .setFullMethodName(SERVICE + "/Ask")
          .build();

  /// Answers a request at once, because the client of a backup keeps its side of the call open.
  private record Call(
      ServerCalls.ServerStreamingMethod<AdminRequest, AdminReply> script,
      StreamObserver<AdminReply> replies)
      implements StreamObserver<AdminRequest> {
    @Override
    public void onNext(AdminRequest request) {
      script.invoke(request, replies);
    }

    @Override
    public void onError(Throwable cancelled) {}

    @Override
    public void onCompleted() {}
  }

  private final Server server;

  ScriptedAdminNode(ServerCalls.ServerStreamingMethod<AdminRequest, AdminReply> script)
      throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .directExecutor()
            .addService(
                ServerServiceDefinition.builder(SERVICE)
                    .addMethod(
                        ASK,
                        ServerCalls.asyncBidiStreamingCall(replies -> new Call(script, replies)))
                    .build())
            .build()
            .start();
  }

  /// Sends the last reply of a call.
  static void reply(StreamObserver<AdminReply> replies, AdminReply reply) {
    replies.onNext(reply);
    replies.onCompleted();
  }

  /// Returns the command, followed by the options that send it to this node.
  String[] arguments(List<String> command) {
    return Stream.concat(
            command.stream(), Stream.of("--plaintext", "--nodes=127.0.0.1:" + server.getPort()))
        .toArray(String[]::new);
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
