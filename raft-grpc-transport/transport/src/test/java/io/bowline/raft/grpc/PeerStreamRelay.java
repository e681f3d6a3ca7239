package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.peer.GrpcChannels;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.OutgoingProtobuf;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.PeerBatch;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Forwards peer streams to a node. A stream can stop delivering while its connection works.
final class PeerStreamRelay implements AutoCloseable {
  private final Queue<Stream> streams = new ConcurrentLinkedQueue<>();
  private final ManagedChannel node;
  private final Server server;

  PeerStreamRelay(String address) throws IOException {
    node = GrpcChannels.forOperator(address, new AccessControl(null, null, Authorizer.ALL_GROUPS));
    ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(RpcMethods.PEER);
    for (ConnectionKind kind : ConnectionKind.values()) {
      service.addMethod(
          RpcMethods.serverMethod(RpcMethods.PEER, kind.rpc()),
          (call, headers) -> new Stream(kind, call, headers));
    }
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(service.build())
            .build()
            .start();
  }

  String address() {
    return "127.0.0.1:" + server.getPort();
  }

  /// Returns the streams of this kind that were opened, oldest first.
  List<Stream> streams(ConnectionKind kind) {
    return streams.stream().filter(stream -> stream.kind == kind).toList();
  }

  private static OutgoingMessage copy(byte[] bytes) {
    try {
      return new OutgoingProtobuf(PeerBatch.parseFrom(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  final class Stream extends ServerCall.Listener<byte[]> {
    private final ConnectionKind kind;
    private final ClientCall<OutgoingMessage, byte[]> upstream;
    private final List<byte[]> held = new ArrayList<>();
    private boolean holding;

    private Stream(ConnectionKind kind, ServerCall<byte[], OutgoingMessage> call, Metadata sent) {
      this.kind = kind;
      upstream =
          node.newCall(RpcMethods.clientMethod(RpcMethods.PEER, kind.rpc()), CallOptions.DEFAULT);
      upstream.start(
          new ClientCall.Listener<>() {
            @Override
            public void onHeaders(Metadata headers) {
              call.sendHeaders(headers);
            }

            @Override
            public void onMessage(byte[] bytes) {
              call.sendMessage(copy(bytes));
            }
          },
          sent);
      upstream.request(Integer.MAX_VALUE);
      call.request(Integer.MAX_VALUE);
      streams.add(this);
    }

    /// Stops delivering the initiator's messages.
    synchronized void hold() {
      holding = true;
    }

    synchronized List<Integer> heldSizes() {
      return held.stream().map(bytes -> bytes.length).toList();
    }

    synchronized void release() {
      holding = false;
      held.forEach(this::onMessage);
      held.clear();
    }

    @Override
    public synchronized void onMessage(byte[] bytes) {
      if (holding) {
        held.add(bytes);
      } else {
        upstream.sendMessage(copy(bytes));
      }
    }

    @Override
    public void onCancel() {
      upstream.cancel("cancelled by the initiator", null);
    }
  }

  @Override
  public void close() {
    server.shutdownNow();
    node.shutdownNow();
  }
}
