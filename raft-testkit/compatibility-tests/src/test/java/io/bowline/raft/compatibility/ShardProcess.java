package io.bowline.raft.compatibility;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// A host or client process of [MixedPlacementTest], on either version.
final class ShardProcess {
  /// The groups that the clients write to.
  static final List<String> SHARDS = List.of("s0", "s1", "s2", "s3");

  private static final Duration PAUSE_BETWEEN_ROUNDS = Duration.ofMillis(200);

  private ShardProcess() {}

  /// Arguments: `host ID ADDRESS DIRECTORY` or `client KEY ADDRESSES`.
  public static void main(String[] args) throws Exception {
    if (args[0].equals("host")) {
      runHost(args[1], args[2], Path.of(args[3]));
    } else {
      runClient(args[1], List.of(args[2].split(",", -1)));
    }
  }

  private static void runHost(String id, String address, Path directory) throws Exception {
    try (ShardHost host =
        new ShardHost(
            id,
            directory.resolve(id),
            GrpcTransport.builder().plaintext().listen(address).build(),
            AutopilotConfig.watching(directory.resolve("hosts")),
            Orders.addTo(ShardHost.SERVICE))) {
      CounterProcess.serve(request ->
          switch (request[0]) {
            case "bootstrap" -> host.bootstrap();
            case "create" -> host.create(request[1]);
            case "shards" -> String.join(" ", host.shards());
            case "unsettled" -> host.unsettled().toString().replace('\n', ' ');
            case "add" -> host.add(request[1], request[2]);
            case "count" -> host.count(request[1], request[2]);
            default -> throw new IllegalArgumentException("unknown request " + request[0]);
          });
    }
  }

  /// In each round, increments the counter `key` and sets a timer in every shard. No other client
  /// writes this counter, so a lost or repeated write shows in the reply.
  private static void runClient(String key, List<String> addresses) {
    List<CommandType<?, ?>> types = List.of(ShardHost.ADD, ShardHost.REMIND, Orders.PLACE);
    List<RaftClient<Command, Reply>> clients = new ArrayList<>();
    try (GrpcClientTransport transport = GrpcClientTransport.plaintext()) {
      for (String shard : SHARDS) {
        clients.add(
            RaftClient.builder()
                .cluster(ClusterId.of("shards"))
                .group(GroupId.of(shard))
                .commands(Command.codec(types))
                .replies(Reply.codec(types))
                .addresses(addresses)
                .timeout(Duration.ofMinutes(2))
                .transport(transport)
                .open());
      }
      AtomicLong rounds = new AtomicLong();
      AtomicBoolean stopped = new AtomicBoolean();
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(() -> {
            while (!stopped.get()) {
              clients.forEach(client -> write(client, key, rounds.get() + 1));
              rounds.incrementAndGet();
              LockSupport.parkNanos(PAUSE_BETWEEN_ROUNDS.toNanos());
            }
          });
      CounterProcess.serve(request -> {
        if (request[0].equals("stop") || load.isDone()) {
          stopped.set(true);
          // Rethrow any failure of the workload, so that the process exits with it.
          load.join();
        }
        return rounds.get();
      });
      clients.forEach(RaftClient::close);
    }
  }

  private static void write(RaftClient<Command, Reply> client, String key, long expected) {
    Outcome<Long> outcome = client.submit(ShardHost.ADD, key).join();
    if (outcome.orElse(-1L) != expected) {
      throw new AssertionError("expected count " + expected + ", but got " + outcome);
    }
    client.submit(ShardHost.REMIND, 100L).join().orElseThrow();
    client.submit(Orders.PLACE, Orders.VALID).join().orElseThrow();
    Outcome<Long> rejected = client.submit(Orders.PLACE, Orders.INVALID).join();
    if (!(rejected instanceof Outcome.NotCommitted<Long> refused
        && refused.refusal() instanceof Refusal.Invalid invalid
        && invalid.detail().equals(Orders.REASON))) {
      throw new AssertionError("expected a rejection, but got " + rejected);
    }
  }
}
