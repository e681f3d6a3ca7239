package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.peer.GrpcChannels;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.OutgoingProtobuf;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.ReplyBatch;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;

/// Forwards client streams to a node through the generated protobuf classes, and counts the
/// traffic.
final class ClientStreamRelay implements AutoCloseable {
  final AtomicInteger streams = new AtomicInteger();
  final AtomicInteger requestMessages = new AtomicInteger();
  final AtomicInteger requestBytes = new AtomicInteger();
  final AtomicInteger replyMessages = new AtomicInteger();

  /// Drops the request to share a stream, so that the node does not agree to it.
  volatile boolean hidesSharing;

  private final ManagedChannel node;
  private final Server server;

  ClientStreamRelay(String address) throws IOException {
    node = GrpcChannels.forOperator(address, new AccessControl(null, null, Authorizer.ALL_GROUPS));
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                ServerServiceDefinition.builder(RpcMethods.CLIENT)
                    .addMethod(
                        RpcMethods.serverMethod(RpcMethods.CLIENT, RpcMethods.REQUESTS),
                        (call, _) -> forward(call))
                    .build())
            .build()
            .start();
  }

  String address() {
    return "127.0.0.1:" + server.getPort();
  }

  private ServerCall.Listener<byte[]> forward(ServerCall<byte[], OutgoingMessage> client) {
    streams.incrementAndGet();
    client.sendHeaders(new Metadata());
    client.request(Integer.MAX_VALUE);
    var upstream =
        node.newCall(
            RpcMethods.clientMethod(RpcMethods.CLIENT, RpcMethods.REQUESTS), CallOptions.DEFAULT);
    upstream.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] bytes) {
            replyMessages.incrementAndGet();
            try {
              client.sendMessage(new OutgoingProtobuf(ReplyBatch.parseFrom(bytes)));
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
        },
        new Metadata());
    upstream.request(Integer.MAX_VALUE);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] bytes) {
        requestMessages.incrementAndGet();
        requestBytes.addAndGet(bytes.length);
        try {
          ClientBatch.Builder batch = ClientBatch.parseFrom(bytes).toBuilder();
          if (hidesSharing && batch.hasHello()) {
            batch.getHelloBuilder().clearShared();
          }
          upstream.sendMessage(new OutgoingProtobuf(batch.build()));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }

      @Override
      public void onCancel() {
        upstream.cancel("cancelled by the client", null);
      }
    };
  }

  @Override
  public void close() {
    server.shutdownNow();
    node.shutdownNow();
  }
}
