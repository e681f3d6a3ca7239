package io.bowline.raft.benchmarks.peers.adapter;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/// A gRPC server that only counts, without replication or a disk. No system on grpc-java can serve
/// many connections faster. Clients call only server 0.
public final class GrpcCounter implements Adapter {
  private final AtomicLong count = new AtomicLong();

  @Override
  public AutoCloseable startServer(int number, Path directory, Endpoints endpoints)
      throws IOException {
    return PlainGrpc.serve(
        endpoints.socket(number),
        replies ->
            request ->
                replies.onNext(
                    PlainGrpc.encode(request.length == 0 ? count.get() : count.incrementAndGet())));
  }

  @Override
  public Client connect(Endpoints endpoints) {
    return PlainGrpc.connect(endpoints.socket(0));
  }
}
