package io.bowline.raft.examples.shards;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC client that routes each key to its shard using a cached shard map. Thread-safe; all calls
 * block.
 */
public final class Shards implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long PAUSE_MILLIS = 10;

  private final GrpcClientTransport transport = GrpcClientTransport.plaintext();
  private final RaftClient<ShardMapStateMachine.Change, ShardMap> mapClient;
  private final Map<String, RaftClient<ShardRequest, ShardReply>> clients =
      new ConcurrentHashMap<>();
  private volatile ShardMap map = ShardMap.EMPTY;

  /** Creates a client from the addresses of one or more hosts. */
  public Shards(List<String> addresses) {
    mapClient =
        RaftClient.builder()
            .group(ShardMapStateMachine.GROUP)
            .commands(ShardMapStateMachine.Change.CODEC)
            .replies(ShardMap.CODEC)
            .addresses(addresses)
            .transport(transport)
            .timeout(TIMEOUT)
            .open();
  }

  /**
   * Writes keys so that a retried write is applied only once. Reuse instances, because each hash
   * slot recognizes retries only from its 1,024 most recent writers. Not thread-safe.
   */
  public final class Writer {
    private final String name = UUID.randomUUID().toString();
    private long writes;

    private Writer() {}

    /**
     * Sets a key's value. As with every write, the outcome is unknown after an {@link IOException}.
     */
    public void put(String key, String value) throws IOException, InterruptedException {
      call(next(key, ShardRequest.Op.PUT, value));
    }

    /** Adds to a key's value and returns the sum. A missing or non-numeric value counts as 0. */
    public long add(String key, long delta) throws IOException, InterruptedException {
      return Long.parseLong(call(next(key, ShardRequest.Op.ADD, String.valueOf(delta))));
    }

    /** Removes a key, which then reads as the empty string. */
    public void remove(String key) throws IOException, InterruptedException {
      call(next(key, ShardRequest.Op.REMOVE, ""));
    }

    ShardRequest next(String key, ShardRequest.Op op, String value) {
      return ShardRequest.on(key, op, value, name, ++writes);
    }
  }

  /** Creates a writer with a new ID. */
  public Writer writer() {
    return new Writer();
  }

  /** Returns a key's value by a linearizable read, or the empty string if it is absent. */
  public String get(String key) throws IOException, InterruptedException {
    return call(ShardRequest.on(key, ShardRequest.Op.GET, "", "", 0));
  }

  /**
   * Sends the request to the shard that owns the key's hash slot, retrying until that shard
   * replies. Retries are safe because shards recognize a repeated write by its caller and sequence
   * number.
   */
  String call(ShardRequest request) throws IOException, InterruptedException {
    if (request.key().isEmpty()) {
      throw new IllegalArgumentException("the key must not be empty");
    }
    for (long end = System.nanoTime() + TIMEOUT.toNanos(); System.nanoTime() - end < 0; ) {
      String shard = shardOf(request.key());
      Outcome.Committed<ShardReply> done = attempt(shard, request);
      if (done != null && done.reply().isHere()) {
        return done.reply().value();
      } else if (refreshMap().slots().get(request.slot()).shard().equals(shard)) {
        // Wait before retrying, because the key's hash slot may be moving to another shard.
        Thread.sleep(PAUSE_MILLIS);
      }
    }
    throw new IOException(
        "hash slot "
            + request.slot()
            + " was not served for "
            + TIMEOUT
            + " by any shard: its entry in the shard map is "
            + map.slots().get(request.slot()));
  }

  /**
   * Sends one of the requests that move a hash slot between shards. It goes directly to the given
   * shard, instead of being routed by key.
   */
  ShardReply step(String shard, ShardRequest request) throws IOException, InterruptedException {
    return callWithRetries(shard, request).reply();
  }

  FoundingId bootstrapId(String shard) throws IOException, InterruptedException {
    return callWithRetries(shard, ShardRequest.on("any", ShardRequest.Op.GET, "", "", 0))
        .founding();
  }

  private Outcome.Committed<ShardReply> callWithRetries(String shard, ShardRequest request)
      throws IOException, InterruptedException {
    for (long end = System.nanoTime() + TIMEOUT.toNanos();
        System.nanoTime() - end < 0;
        refreshMap()) {
      Outcome.Committed<ShardReply> done = attempt(shard, request);
      if (done != null) {
        return done;
      }
    }
    throw new IOException("shard '" + shard + "' did not respond: retry the request");
  }

  /**
   * Sends a request once. On failure, returns null and discards the client, so that the next
   * attempt uses current addresses.
   */
  private Outcome.@Nullable Committed<ShardReply> attempt(String shard, ShardRequest request)
      throws InterruptedException {
    List<String> addresses = map.addressesOf(shard);
    if (addresses.isEmpty()) {
      return null;
    }
    RaftClient<ShardRequest, ShardReply> client =
        clients.computeIfAbsent(
            shard,
            id ->
                RaftClient.builder()
                    .group(GroupId.of(id))
                    .commands(ShardRequest.CODEC)
                    .replies(ShardReply.CODEC)
                    .addresses(addresses)
                    .transport(transport)
                    .timeout(Duration.ofSeconds(3))
                    .open());
    boolean reads = request.op() == ShardRequest.Op.GET || request.op() == ShardRequest.Op.EXPORT;
    if ((reads ? client.queryAndWait(request) : client.submitAndWait(request))
        instanceof Outcome.Committed<ShardReply> done) {
      return done;
    }
    if (clients.remove(shard, client)) {
      client.close();
    }
    return null;
  }

  /** Returns the key's shard according to the cached map. */
  String shardOf(String key) {
    return map.slots().get(ShardRequest.slotOf(key)).shard();
  }

  ShardMap refreshMap() throws IOException, InterruptedException {
    return cacheMap(mapClient.queryAndWait(ShardMapStateMachine.Change.LOOK));
  }

  ShardMap change(
      ShardMapStateMachine.Kind kind, String name, List<String> values, int slot, long epoch)
      throws IOException, InterruptedException {
    return cacheMap(
        mapClient.submitAndWait(new ShardMapStateMachine.Change(kind, name, values, slot, epoch)));
  }

  private ShardMap cacheMap(Outcome<ShardMap> outcome) throws IOException {
    if (outcome instanceof Outcome.Committed<ShardMap> done) {
      map = done.reply();
      return done.reply();
    }
    throw new IOException("the request to the shard map group failed: " + outcome);
  }

  @Override
  public void close() {
    clients.values().forEach(RaftClient::close);
    mapClient.close();
    transport.close();
  }
}
