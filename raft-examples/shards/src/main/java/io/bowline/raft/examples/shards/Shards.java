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
 * The gRPC face: a client that knows the map and follows it. Safe from any thread; its calls block.
 */
public final class Shards implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final long PAUSE_MILLIS = 10;

  private final GrpcClientTransport transport = GrpcClientTransport.plaintext();
  private final RaftClient<Atlas.Change, ShardMap> atlas;
  private final Map<String, RaftClient<Request, Reply>> clients = new ConcurrentHashMap<>();
  private volatile ShardMap map = ShardMap.EMPTY;

  /** {@code addresses} are those of any hosts. */
  public Shards(List<String> addresses) {
    atlas =
        RaftClient.builder()
            .group(Atlas.GROUP)
            .commands(Atlas.Change.CODEC)
            .replies(ShardMap.CODEC)
            .addresses(addresses)
            .transport(transport)
            .timeout(PATIENCE)
            .open();
  }

  /** One writer, for one thread; keep it, for each slot remembers only its last 1,024. */
  public final class Writer {
    private final String name = UUID.randomUUID().toString();
    private long writes;

    private Writer() {}

    /** An IOException of any write says that it may have been done. */
    public void put(String key, String value) throws IOException, InterruptedException {
      call(next(key, Request.Op.PUT, value));
    }

    /** The new number; what is none counts as 0. */
    public long add(String key, long more) throws IOException, InterruptedException {
      return Long.parseLong(call(next(key, Request.Op.ADD, String.valueOf(more))));
    }

    /** From now on its value is empty. */
    public void remove(String key) throws IOException, InterruptedException {
      call(next(key, Request.Op.REMOVE, ""));
    }

    Request next(String key, Request.Op op, String value) {
      return Request.on(key, op, value, name, ++writes);
    }
  }

  /** A new one. */
  public Writer writer() {
    return new Writer();
  }

  /** Linearizable; empty if it has none. */
  public String get(String key) throws IOException, InterruptedException {
    return call(Request.on(key, Request.Op.GET, "", "", 0));
  }

  /**
   * Asks again whatever has become of an attempt: the slot knows a write by its caller and number.
   */
  String call(Request request) throws IOException, InterruptedException {
    if (request.key().isEmpty()) {
      throw new IllegalArgumentException("key='' is none: give at least one character");
    }
    for (long end = System.nanoTime() + PATIENCE.toNanos(); System.nanoTime() - end < 0; ) {
      String shard = shardOf(request.key());
      Outcome.Committed<Reply> done = attempt(shard, request);
      if (done != null && done.reply().isHere()) {
        return done.reply().value();
      } else if (look().slots().get(request.slot()).shard().equals(shard)) {
        Thread.sleep(PAUSE_MILLIS); // it is on its way
      }
    }
    throw new IOException(
        "slot "
            + request.slot()
            + " was not served for "
            + PATIENCE
            + ": it is at "
            + map.slots().get(request.slot()));
  }

  /** A step of a move, at that very shard. */
  Reply step(String shard, Request request) throws IOException, InterruptedException {
    return insist(shard, request).reply();
  }

  FoundingId founding(String shard) throws IOException, InterruptedException {
    return insist(shard, Request.on("any", Request.Op.GET, "", "", 0)).founding();
  }

  private Outcome.Committed<Reply> insist(String shard, Request request)
      throws IOException, InterruptedException {
    for (long end = System.nanoTime() + PATIENCE.toNanos(); System.nanoTime() - end < 0; look()) {
      Outcome.Committed<Reply> done = attempt(shard, request);
      if (done != null) {
        return done;
      }
    }
    throw new IOException("shard '" + shard + "' does not answer: ask again");
  }

  /** Null without an answer; the next attempt then goes where the map says by then. */
  private Outcome.@Nullable Committed<Reply> attempt(String shard, Request request)
      throws InterruptedException {
    List<String> addresses = map.addressesOf(shard);
    if (addresses.isEmpty()) {
      return null;
    }
    RaftClient<Request, Reply> client =
        clients.computeIfAbsent(
            shard,
            id ->
                RaftClient.builder()
                    .group(GroupId.of(id))
                    .commands(Request.CODEC)
                    .replies(Reply.CODEC)
                    .addresses(addresses)
                    .transport(transport)
                    .timeout(Duration.ofSeconds(3))
                    .open());
    boolean reads = request.op() == Request.Op.GET || request.op() == Request.Op.EXPORT;
    if ((reads ? client.queryAndWait(request) : client.submitAndWait(request))
        instanceof Outcome.Committed<Reply> done) {
      return done;
    }
    if (clients.remove(shard, client)) {
      client.close();
    }
    return null;
  }

  /** As far as it knows. */
  String shardOf(String key) {
    return map.slots().get(Request.slotOf(key)).shard();
  }

  ShardMap look() throws IOException, InterruptedException {
    return know(atlas.queryAndWait(Atlas.Change.LOOK));
  }

  ShardMap change(Atlas.Kind kind, String name, List<String> values, int slot, long epoch)
      throws IOException, InterruptedException {
    return know(atlas.submitAndWait(new Atlas.Change(kind, name, values, slot, epoch)));
  }

  private ShardMap know(Outcome<ShardMap> outcome) throws IOException {
    if (outcome instanceof Outcome.Committed<ShardMap> done) {
      map = done.reply();
      return done.reply();
    }
    throw new IOException("the group of the map does not answer: " + outcome);
  }

  @Override
  public void close() {
    clients.values().forEach(RaftClient::close);
    atlas.close();
    transport.close();
  }
}
