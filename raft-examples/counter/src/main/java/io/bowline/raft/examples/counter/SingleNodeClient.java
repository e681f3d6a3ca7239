package io.bowline.raft.examples.counter;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// A client for exactly one node, which neither follows redirects nor retries requests. Requests
/// that are pending when the connection closes complete as `Unknown`.
public final class SingleNodeClient implements ClientTransport.Listener, AutoCloseable {
  private static final long RETRY_NANOS = 20_000_000;

  /// The least time for a step of connecting. A JVM's first connection must also load gRPC.
  private static final long MIN_STEP_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final GrpcClientTransport transport = GrpcClientTransport.plaintext();
  private final CompletableFuture<Boolean> opened = new CompletableFuture<>();
  private final AtomicLong ids = new AtomicLong();
  private final Map<Long, CompletableFuture<ClientReply>> pending = new ConcurrentHashMap<>();
  private final ClientTransport.Connection connection;

  private SingleNodeClient(String address) {
    connection = transport.connect(address, this);
  }

  /// Connects and completes the handshake, retrying until the timeout expires.
  public static SingleNodeClient connect(String address, Duration timeout)
      throws TimeoutException, InterruptedException {
    return connect(address, timeout, _ -> {});
  }

  /// Also reports each refused handshake, which shows that the node runs but does not serve.
  static SingleNodeClient connect(String address, Duration timeout, Consumer<Refusal> onRefusal)
      throws TimeoutException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    do {
      SingleNodeClient client = new SingleNodeClient(address);
      long stepNanos = Math.max(deadline - System.nanoTime(), MIN_STEP_NANOS);
      try {
        client.opened.get(stepNanos, TimeUnit.NANOSECONDS);
        ClientReply answer = client.handshake().get(stepNanos, TimeUnit.NANOSECONDS);
        if (answer instanceof ClientReply.Founded) {
          return client;
        } else if (answer instanceof ClientReply.Refused refused) {
          onRefusal.accept(refused.refusal());
        }
        client.close();
        LockSupport.parkNanos(RETRY_NANOS); // the node has not opened the group yet
      } catch (ExecutionException _) {
        client.close();
        LockSupport.parkNanos(RETRY_NANOS); // connection refused: the node may still be starting
      } catch (TimeoutException | InterruptedException e) {
        client.close();
        throw e;
      }
    } while (deadline - System.nanoTime() > 0);
    throw new TimeoutException(address + " did not complete a handshake within " + timeout);
  }

  private CompletableFuture<ClientReply> handshake() {
    return send(id -> new ClientRequest.Greet(id, CounterMain.GROUP, RETRY_NANOS, null));
  }

  public CompletableFuture<ClientReply> query(String counter, Duration timeout) {
    Payload query = Payload.of(Counters.COMMANDS.encode(new Counters.Command(counter, 0)));
    return send(id -> new ClientRequest.Query(id, CounterMain.GROUP, timeout.toNanos(), query));
  }

  public CompletableFuture<ClientReply> openSession(SessionKey key, Duration timeout) {
    return send(id -> new ClientRequest.OpenSession(id, CounterMain.GROUP, timeout.toNanos(), key));
  }

  public CompletableFuture<ClientReply> add(
      SessionHeader session, String counter, long amount, Duration timeout) {
    Payload add = Payload.of(Counters.COMMANDS.encode(new Counters.Command(counter, amount)));
    return send(
        id -> new ClientRequest.Command(id, CounterMain.GROUP, timeout.toNanos(), session, add));
  }

  /// Extracts the counter's value from a reply to [#query] or [#add].
  public static long value(ClientReply.Done done) {
    return Counters.COUNTS.decode(done.reply().view()).getFirst().value();
  }

  private CompletableFuture<ClientReply> send(LongFunction<ClientRequest> request) {
    long id = ids.incrementAndGet();
    CompletableFuture<ClientReply> reply = new CompletableFuture<>();
    pending.put(id, reply);
    if (!connection.send(List.of(request.apply(id)))) {
      pending.remove(id);
      reply.complete(new ClientReply.Unknown(id, "not sent"));
    }
    return reply;
  }

  @Override
  public void opened() {
    opened.complete(true);
  }

  @Override
  public void replies(List<ClientReply> replies) {
    for (ClientReply reply : replies) {
      CompletableFuture<ClientReply> future = pending.remove(reply.id());
      if (future != null) {
        future.complete(reply);
      }
    }
  }

  @Override
  public void writable() {
    // Requests are never queued here, so there is nothing to resume.
  }

  @Override
  public void closed(String reason) {
    opened.completeExceptionally(new IllegalStateException(reason));
    pending.forEach((id, future) -> future.complete(new ClientReply.Unknown(id, reason)));
  }

  @Override
  public void close() {
    transport.close();
  }
}
