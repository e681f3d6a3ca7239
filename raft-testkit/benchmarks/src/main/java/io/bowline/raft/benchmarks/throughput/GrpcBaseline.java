package io.bowline.raft.benchmarks.throughput;

import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the upper bound that gRPC puts on throughput, by sending batched payloads over one
 * stream to an echo process that stores nothing.
 */
public final class GrpcBaseline implements AutoCloseable {
  static final int MAX_MESSAGE_BYTES = 64 << 20;
  private static final int[] MESSAGES = {1, 4, 16};

  private final NodeProcess server;
  private final ManagedChannel channel;

  public GrpcBaseline(Path log) throws IOException {
    int port = Ports.free(1).get(0);
    String mainClass = EchoMain.class.getName();
    List<String> arguments = List.of(Integer.toString(port));
    this.server =
        NodeProcess.start(ProcessCluster.java(List.of("-Xmx1g"), mainClass, arguments), log);
    if (server.ask("ready?", Duration.ofSeconds(20)).isEmpty()) {
      throw new IOException("the echo server does not respond: see " + log);
    }
    this.channel =
        Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create())
            .directExecutor()
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .build();
  }

  /**
   * Sends messages of typical sizes to warm up the JIT compiler in the client and the echo server.
   * Otherwise this baseline could be slower than the Raft cluster for which it is meant to be an
   * upper bound.
   */
  public void prewarm(double seconds) {
    for (int round = 0; round < 4; round++) {
      run(32, 64, 64, seconds / 8);
      run(1024, 64, 4, seconds / 16);
      run(32, 1, 1, seconds / 16);
    }
  }

  /** Returns the best throughput among several batch sizes. */
  public double payloadsPerSecond(int payloadBytes, int outstanding, double seconds) {
    double best = 0;
    for (int messages : MESSAGES) {
      if (messages <= outstanding) {
        // Warm-up run; its result is discarded.
        run(payloadBytes, outstanding, messages, seconds / 2);
        best = Math.max(best, run(payloadBytes, outstanding, messages, seconds));
      }
    }
    return best;
  }

  @Override
  public void close() {
    channel.shutdownNow();
    server.close();
  }

  private double run(int payloadBytes, int outstanding, int messages, double seconds) {
    Loop loop = new Loop(outstanding / messages);
    StreamObserver<byte[]> out =
        ClientCalls.asyncBidiStreamingCall(
            channel.newCall(EchoService.METHOD, CallOptions.DEFAULT), loop);
    loop.out = out;
    long begin = System.nanoTime();
    for (int i = 0; i < messages; i++) {
      byte[] message = new byte[payloadBytes * (outstanding / messages)];
      synchronized (loop) {
        out.onNext(message);
      }
    }
    LockSupport.parkNanos((long) (seconds * TimeUnit.SECONDS.toNanos(1)));
    double rate = loop.payloads.sum() * 1e9 / (System.nanoTime() - begin);
    loop.stopped = true;
    out.onError(io.grpc.Status.CANCELLED.asRuntimeException());
    return rate;
  }

  /** Resends each message when its echo arrives. */
  private static final class Loop implements StreamObserver<byte[]> {
    private final LongAdder payloads = new LongAdder();
    private final int payloadsPerMessage;
    // A non-null placeholder, replaced by the real request stream before the first message.
    private volatile StreamObserver<byte[]> out = this;
    private volatile boolean stopped;

    Loop(int payloadsPerMessage) {
      this.payloadsPerMessage = payloadsPerMessage;
    }

    @Override
    public void onNext(byte[] message) {
      payloads.add(payloadsPerMessage);
      if (!stopped) {
        synchronized (this) {
          out.onNext(message);
        }
      }
    }

    @Override
    public void onError(Throwable cause) {
      stopped = true;
    }

    @Override
    public void onCompleted() {
      stopped = true;
    }
  }
}
