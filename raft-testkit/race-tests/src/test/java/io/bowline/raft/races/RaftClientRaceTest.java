package io.bowline.raft.races;

import static io.bowline.raft.races.Races.awaitWithoutTimers;
import static io.bowline.raft.races.Races.concurrently;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.bowline.raft.client.ClientEnvironment;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.extension.ExtendWith;
import org.pastalab.fray.junit.junit5.FrayTestExtension;
import org.pastalab.fray.junit.junit5.annotations.FrayTest;

/// Races callers, replies and callbacks in a client whose timers never fire.
@ExtendWith(FrayTestExtension.class)
class RaftClientRaceTest {
  private static final class TimerlessClientEnvironment implements ClientEnvironment {
    @Override
    public long nanoTime() {
      return 0;
    }

    @Override
    public Runnable schedule(long deadlineNanos, Runnable task) {
      return () -> {};
    }

    @Override
    public Executor executor() {
      return Races::fork;
    }

    @Override
    public RandomGenerator random() {
      return new SplittableRandom(1);
    }
  }

  /// Answers each request on a thread of its own.
  private record Server(ClientTransport.Listener client) implements ClientTransport.Connection {
    @Override
    public boolean send(List<ClientRequest> batch) {
      for (ClientRequest request : batch) {
        ClientReply reply =
            request instanceof ClientRequest.Greet
                ? new ClientReply.Founded(request.id(), new FoundingId(1, 1))
                : new ClientReply.Done(request.id(), 1, Payload.EMPTY);
        Races.fork(() -> client.replies(List.of(reply)));
      }
      return true;
    }

    @Override
    public void close() {}
  }

  private static final class ServerTransport implements ClientTransport {
    @Override
    public Connection connect(String address, Listener listener) {
      Races.fork(listener::opened);
      return new Server(listener);
    }

    @Override
    public void close() {}
  }

  private static RaftClientBuilder<String, String> builder() {
    return RaftClient.builder()
        .group(GroupId.of("races"))
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .addresses(List.of("n1:1"))
        .standby(false)
        .transport(new ServerTransport())
        .environment(new TimerlessClientEnvironment());
  }

  private static void assertSucceeds(CompletableFuture<Outcome<String>> call) {
    assertInstanceOf(Outcome.Committed.class, awaitWithoutTimers(call));
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 300)
  void replyThatArrivesDuringACallbackIsDelivered() throws Exception {
    RaftClient<String, String> client = builder().open();

    concurrently(
        () -> assertSucceeds(client.query("a").thenCompose(_ -> client.query("b"))),
        () -> assertSucceeds(client.query("c")));
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 100)
  void blockingCallThatWaitsForCapacityIsAdmitted() throws Exception {
    RaftClient<String, String> client = builder().maxInFlight(1).open();
    Runnable call = () -> assertDoesNotThrow(() -> client.queryAndWait("a").orElseThrow());

    concurrently(call, call);
  }

  @FrayTest(resetClassLoaderPerIteration = false, iterations = 100)
  void callThatRacesWithCloseIsCompleted() throws Exception {
    RaftClient<String, String> client = builder().open();

    concurrently(() -> awaitWithoutTimers(client.query("a")), client::close);
  }
}
