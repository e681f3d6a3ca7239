package io.bowline.raft.benchmarks.throughput;

import io.bowline.raft.fixtures.ParentLink;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/** The echo server process: {@code EchoMain PORT}. */
final class EchoMain {
  private EchoMain() {}

  public static void main(String[] args) throws IOException {
    InetSocketAddress loopback =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(args[0]));
    Server server =
        NettyServerBuilder.forAddress(loopback, InsecureServerCredentials.create())
            .directExecutor()
            .maxInboundMessageSize(GrpcBaseline.MAX_MESSAGE_BYTES)
            .addService(EchoService.service())
            .build()
            .start();
    ParentLink.serve(question -> "listening");
    server.shutdownNow();
  }
}
