package io.bowline.raft.benchmarks.peers.adapter;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.TimeDuration;

/// A counter on Apache Ratis, with its ordered asynchronous client, and its default gRPC transport,
/// segmented log and fsync. Its retry cache deduplicates writes. It takes no snapshots.
///
/// Its linearizable reads confirm the leadership only once for each commit index (see
/// `ReadIndexHeartbeats`). A window without writes therefore costs it no round trip to a follower,
/// whereas Bowline and SOFAJRaft confirm every batch of reads.
///
/// Some defaults would slow Ratis in this comparison. A comment explains each changed setting. To
/// try another server setting, pass it as a system property, such as
/// `--jvm=-Draft.server.threadpool.client.size=0`.
public final class RatisCounter implements Adapter {
  private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(0, 1));

  /// The default of 3 s can expire before the JIT compilers have run, and all calls then retry.
  private static final TimeDuration REQUEST_TIMEOUT = TimeDuration.valueOf(30, SECONDS);

  private final Duration appendPause;
  private final boolean tuned;

  /// Creates the adapter.
  ///
  /// @param appendPause the least time between two appends to a follower, in whole milliseconds. A
  ///   longer pause forms larger batches under load, but delays a lone write by as much.
  /// @param tuned whether to add three settings that suit large batches
  public RatisCounter(Duration appendPause, boolean tuned) {
    this.appendPause = appendPause;
    this.tuned = tuned;
  }

  private static RaftPeer member(int number, Endpoints endpoints) {
    return RaftPeer.newBuilder()
        .setId("n" + (number + 1))
        .setAddress(endpoints.address(number, 0))
        .build();
  }

  private static RaftGroup group(Endpoints endpoints) {
    return RaftGroup.valueOf(
        GROUP,
        IntStream.range(0, Endpoints.SERVERS)
            .mapToObj(number -> member(number, endpoints))
            .toList());
  }

  @Override
  public AutoCloseable startServer(int number, Path directory, Endpoints endpoints)
      throws IOException {
    RaftProperties settings = new RaftProperties();
    GrpcConfigKeys.Server.setHost(settings, Endpoints.HOST);
    GrpcConfigKeys.Server.setPort(settings, endpoints.port(number, 0));
    RaftServerConfigKeys.setStorageDir(settings, List.of(directory.toFile()));
    // The check after each window must see every acknowledged write.
    RaftServerConfigKeys.Read.setOption(settings, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    // These are Bowline's election timeouts. The default of 150 ms is too short for shared cores.
    RaftServerConfigKeys.Rpc.setTimeoutMin(settings, TimeDuration.valueOf(1, SECONDS));
    RaftServerConfigKeys.Rpc.setTimeoutMax(settings, TimeDuration.valueOf(2, SECONDS));
    // By default, a leader logs each new commit index as an entry, which no write's durability
    // needs.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(settings, false);
    if (tuned) {
      // Each request waits for a thread of this pool, which by default has no limit.
      RaftServerConfigKeys.ThreadPool.setClientSize(settings, 1);
      // By default, the log fsyncs after 128 entries even if more are queued. It still fsyncs
      // before
      // every acknowledgement.
      RaftServerConfigKeys.Log.setForceSyncNum(settings, 4_096);
      // The appenders then read the log without waiting for its writer.
      RaftServerConfigKeys.Log.setReadLockEnabled(settings, false);
    }
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(
        settings, TimeDuration.valueOf(appendPause.toMillis(), MILLISECONDS));
    for (String name : System.getProperties().stringPropertyNames()) {
      if (name.startsWith("raft.")) {
        settings.set(name, System.getProperty(name));
      }
    }
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(member(number, endpoints).getId())
            .setGroup(group(endpoints))
            .setStateMachine(new Counter())
            .setOption(RaftStorage.StartupOption.FORMAT)
            .setProperties(settings)
            .build();
    server.start();
    RaftServer.Division division = server.getDivision(GROUP);
    return new CounterServer(
        () -> division.getInfo().isLeader(),
        new LocalClient(server, ClientId.randomId(), new AtomicLong()),
        new AppendCounter(),
        () -> IOUtils.cleanup(null, server));
  }

  private record LocalClient(RaftServer server, ClientId id, AtomicLong callIds) implements Client {
    @Override
    public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
      Message command = command(bytes);
      return () -> submit(RaftClientRequest.writeRequestType(), command);
    }

    @Override
    public CompletableFuture<Outcome<Long>> read() {
      return submit(RaftClientRequest.readRequestType(), Message.EMPTY);
    }

    private CompletableFuture<Outcome<Long>> submit(RaftClientRequest.Type type, Message message) {
      RaftClientRequest request =
          RaftClientRequest.newBuilder()
              .setClientId(id)
              .setServerId(server.getId())
              .setGroupId(GROUP)
              .setCallId(callIds.incrementAndGet())
              .setType(type)
              .setMessage(message)
              .build();
      try {
        return server.submitClientRequestAsync(request).thenApply(RatisCounter::outcome);
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }
  }

  private static final class Counter extends BaseStateMachine {
    /// Atomic because Ratis runs queries on other threads than the one that applies.
    private final AtomicLong count = new AtomicLong();

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      CompletableFuture<Message> reply = reply(count.incrementAndGet());
      LogEntryProto entry = transaction.getLogEntry();
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      return reply;
    }

    @Override
    public CompletableFuture<Message> query(Message request) {
      return reply(count.get());
    }

    private static CompletableFuture<Message> reply(long value) {
      ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES).putLong(0, value);
      return completedFuture(Message.valueOf(ByteString.copyFrom(bytes)));
    }
  }

  @Override
  public Client connect(Endpoints endpoints) {
    RaftProperties settings = new RaftProperties();
    // The client blocks above this limit, by default 100, so raise it to that of the servers.
    RaftClientConfigKeys.Async.setOutstandingRequestsMax(
        settings, RaftServerConfigKeys.Write.ELEMENT_LIMIT_DEFAULT);
    RaftClientConfigKeys.Rpc.setRequestTimeout(settings, REQUEST_TIMEOUT);
    RaftClient client =
        RaftClient.newBuilder()
            .setRaftGroup(group(endpoints))
            .setProperties(settings)
            // The default policy retries without a pause, which takes CPU time from an election.
            .setRetryPolicy(
                RetryPolicies.retryForeverWithSleep(TimeDuration.valueOf(100, MILLISECONDS)))
            .build();
    return new Client() {
      @Override
      public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
        Message command = command(bytes);
        return () -> client.async().send(command).thenApply(RatisCounter::outcome);
      }

      @Override
      public CompletableFuture<Outcome<Long>> read() {
        return client.async().sendReadOnly(Message.EMPTY).thenApply(RatisCounter::outcome);
      }
    };
  }

  private static Message command(int bytes) {
    return Message.valueOf(ByteString.copyFrom(Client.payload(bytes)));
  }

  private static Outcome<Long> outcome(RaftClientReply reply) {
    return reply.isSuccess()
        ? Client.success(reply.getMessage().getContent().asReadOnlyByteBuffer().getLong())
        : new Outcome.Unknown<>("the call failed: " + reply);
  }
}
