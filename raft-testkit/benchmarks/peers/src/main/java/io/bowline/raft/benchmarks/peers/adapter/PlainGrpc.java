package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.model.Outcome;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// One gRPC stream on each connection. A request is any bytes, and a reply is one number.
final class PlainGrpc {
  private static final MethodDescriptor<byte[], byte[]> STREAM =
      MethodDescriptor.newBuilder(new Bytes(), new Bytes())
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .setFullMethodName("peers.Plain/Stream")
          .build();

  private PlainGrpc() {}

  /// Starts a server. `role` gets each new stream's replies, and returns its handler.
  static AutoCloseable serve(
      InetSocketAddress address, Function<StreamObserver<byte[]>, Consumer<byte[]>> role)
      throws IOException {
    Server server =
        NettyServerBuilder.forAddress(address)
            .directExecutor()
            .addService(
                ServerServiceDefinition.builder("peers.Plain")
                    .addMethod(
                        STREAM,
                        ServerCalls.asyncBidiStreamingCall(
                            replies -> new Receiver<>(role.apply(replies), _ -> {})))
                    .build())
            .build()
            .start();
    return server::shutdownNow;
  }

  /// Opens the client of a counter, which answers in order. An empty request is a read.
  static Client connect(InetSocketAddress server) {
    Queue<CompletableFuture<Outcome<Long>>> waiting = new ConcurrentLinkedQueue<>();
    StreamObserver<byte[]> requests =
        open(server, count -> waiting.remove().complete(Client.success(count)));
    return new Client() {
      @Override
      public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
        byte[] payload = Client.payload(bytes);
        return () -> send(payload);
      }

      @Override
      public CompletableFuture<Outcome<Long>> read() {
        return send(new byte[0]);
      }

      private synchronized CompletableFuture<Outcome<Long>> send(byte[] request) {
        CompletableFuture<Outcome<Long>> result = new CompletableFuture<>();
        waiting.add(result);
        requests.onNext(request);
        return result;
      }
    };
  }

  static StreamObserver<byte[]> open(InetSocketAddress server, LongConsumer replies) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server).usePlaintext().directExecutor().build();
    return ClientCalls.asyncBidiStreamingCall(
        channel.newCall(STREAM, CallOptions.DEFAULT.withWaitForReady()),
        new Receiver<>(
            reply -> replies.accept(ByteBuffer.wrap(reply).getLong()),
            failure -> System.err.println("the stream to " + server + " ended: " + failure)));
  }

  static byte[] encode(long index) {
    return ByteBuffer.allocate(Long.BYTES).putLong(index).array();
  }

  private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] message) {
      return new ByteArrayInputStream(message);
    }

    @Override
    public byte[] parse(InputStream message) {
      try {
        byte[] bytes = new byte[message.available()]; // gRPC passes whole messages.
        message.readNBytes(bytes, 0, bytes.length);
        return bytes;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
