package io.bowline.raft.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * A node or client process of {@link MixedClusterTest}. It uses only the released API, so the same
 * class file runs on both versions. It answers each line of standard input with one line.
 */
final class CounterProcess implements StateMachine<String, Long>, Snapshottable {
  private static final GroupId GROUP = GroupId.of("counters");

  private final Map<String, Long> counts = new ConcurrentHashMap<>();
  private final AtomicInteger restores = new AtomicInteger();

  /** Arguments: {@code node ID ADDRESSES DIRECTORY} or {@code client KEY ADDRESSES}. */
  public static void main(String[] args) throws Exception {
    List<String> addresses = List.of(args[2].split(",", -1));
    if (args[0].equals("node")) {
      new CounterProcess().runNode(Integer.parseInt(args[1]), addresses, Path.of(args[3]));
    } else {
      runClient(args[1], addresses);
    }
  }

  private void runNode(int id, List<String> addresses, Path directory) throws Exception {
    Member[] members = new Member[addresses.size()];
    Arrays.setAll(members, i -> Member.voter(NodeId.of("n" + i), addresses.get(i)));
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen(addresses.get(id)).build();
    try (RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("mixed"))
            .node(members[id].id())
            .transport(transport)
            .open()) {
      RaftNode<String, Long> node =
          host.group(GROUP, this)
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .directory(directory)
              .bootstrapOrResume(Membership.of(members));
      serve(
          request ->
              switch (request[0]) {
                case "count" -> query(request[1]);
                case "restores" -> restores.get();
                case "isLeader" -> node.isLeader();
                case "transfer" -> node.admin().transfer(NodeId.of(request[1])).join();
                case "snapshot" -> node.snapshot().join();
                default -> throw new IllegalArgumentException("unknown request " + request[0]);
              });
    }
  }

  /**
   * Keeps incrementing the counter for {@code key} and checks the replies. No other client writes
   * this key, so a lost or repeated write shows up as an unexpected count.
   */
  private static void runClient(String key, List<String> addresses) {
    try (GrpcClientTransport transport = GrpcClientTransport.plaintext();
        RaftClient<String, Long> client =
            RaftClient.builder()
                .group(GROUP)
                .commands(Codec.utf8())
                .replies(Codec.int64())
                .addresses(addresses)
                .timeout(Duration.ofMinutes(1))
                .transport(transport)
                .open()) {
      AtomicLong acknowledged = new AtomicLong();
      AtomicBoolean stopped = new AtomicBoolean();
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(
              () -> {
                while (!stopped.get()) {
                  long next = acknowledged.get() + 1;
                  expect(next, client.submit(key).join());
                  expect(next, client.query(key).join());
                  acknowledged.set(next);
                }
              });
      serve(
          request -> {
            if (request[0].equals("stop") || load.isDone()) {
              stopped.set(true);
              // Rethrow any failure of the workload, so that the process exits with it.
              load.join();
            }
            return acknowledged.get();
          });
    }
  }

  private static void expect(long count, Outcome<Long> outcome) {
    if (!(outcome instanceof Outcome.Committed<Long> committed) || committed.reply() != count) {
      throw new AssertionError("expected count " + count + ", but got " + outcome);
    }
  }

  private static void serve(Function<String[], Object> handler) {
    Object library = RaftHost.class.getProtectionDomain().getCodeSource().getLocation();
    new BufferedReader(new InputStreamReader(System.in, UTF_8))
        .lines()
        .map(line -> line.equals("library") ? library : handler.apply(line.split(" ", -1)))
        .forEach(System.out::println);
  }

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      batch.reply(counts.merge(batch.command(), 1L, Long::sum));
    }
  }

  @Override
  public Long query(String key) {
    return counts.getOrDefault(key, 0L);
  }

  @Override
  public StateSnapshot snapshot() {
    Properties copy = new Properties();
    counts.forEach((key, count) -> copy.setProperty(key, count.toString()));
    return out -> copy.store(out, null);
  }

  @Override
  public void restore(InputStream state) throws IOException {
    Properties stored = new Properties();
    stored.load(state);
    counts.clear();
    stored.forEach((key, count) -> counts.put((String) key, Long.valueOf((String) count)));
    restores.incrementAndGet();
  }
}
