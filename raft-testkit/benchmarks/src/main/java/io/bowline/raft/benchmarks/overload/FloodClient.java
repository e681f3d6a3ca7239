package io.bowline.raft.benchmarks.overload;

import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.SessionHeader;
import io.bowline.raft.model.SessionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A client with its own connection that keeps sending commands even when the server refuses them.
 */
final class FloodClient implements ClientTransport.Listener, AutoCloseable {
  private static final long TIMEOUT_NANOS = 10_000_000_000L;
  private static final Payload COMMAND = Payload.of(new byte[32]);

  final LongAdder done = new LongAdder();
  final LongAdder failed = new LongAdder();
  private final GrpcClientTransport transport =
      GrpcClientTransport.builder().plaintext().queueBytes(256 << 10).build();
  private final SessionKey key = SessionKey.draw(ThreadLocalRandom.current());
  private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
  private final CompletableFuture<Long> session = new CompletableFuture<>();
  private final AtomicLong sequences = new AtomicLong(2);
  private final ClientTransport.Connection connection;
  private volatile boolean isFull;

  /** Whether each reply triggers another command. */
  volatile boolean closedLoop;

  volatile @Nullable String closeReason;

  /** Connects to the leader and blocks until a session is open. */
  FloodClient(String address) {
    connection = transport.connect(address, this);
    opened.orTimeout(30, TimeUnit.SECONDS).join();
    connection.send(
        List.of(
            new ClientRequest.Greet(1, BenchNode.GROUP, TIMEOUT_NANOS, null),
            new ClientRequest.OpenSession(2, BenchNode.GROUP, TIMEOUT_NANOS, key)));
    session.orTimeout(30, TimeUnit.SECONDS).join();
  }

  /** Sends {@code count} commands, or drops them if the send queue is full. */
  synchronized void sendCommands(int count) {
    if (isFull) {
      return;
    }
    List<ClientRequest> batch = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      long sequence = sequences.incrementAndGet();
      batch.add(
          new ClientRequest.Command(
              sequence,
              BenchNode.GROUP,
              TIMEOUT_NANOS,
              new SessionHeader(session.join(), key, sequence, Math.max(1, sequence - 64)),
              COMMAND));
    }
    // Mark the send queue as full before trying to send. Doing so after a failed send() could
    // overwrite a concurrent writable() callback that has just cleared the flag.
    isFull = true;
    if (connection.send(batch)) {
      isFull = false;
    }
  }

  @Override
  public void opened() {
    opened.complete(true);
  }

  @Override
  public void replies(List<ClientReply> replies) {
    int answers = 0;
    for (ClientReply reply : replies) {
      if (reply.id() > 2) {
        (reply instanceof ClientReply.Done ? done : failed).increment();
        answers++;
      } else if (reply instanceof ClientReply.Done opening) {
        session.complete(opening.index());
      }
    }
    if (closedLoop && answers > 0) {
      sendCommands(answers);
    }
  }

  @Override
  public void writable() {
    isFull = false;
  }

  @Override
  public void closed(String reason) {
    closeReason = reason;
  }

  @Override
  public void close() {
    transport.close();
  }
}
