package io.bowline.raft.benchmarks.peers.adapter;

import com.google.protobuf.ByteString;
import io.bowline.raft.model.Outcome;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.PutResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// etcd with its default settings, except for its quota and batch limit. Each server process starts
/// etcd as its child. The client calls the leader with grpc-java, and has all watchers on one
/// stream, as etcd's own client does.
///
/// @param certificates null for plaintext
public record EtcdStore(KeySpace keys, String program, @Nullable Certificates certificates)
    implements Adapter {
  private static final int CLIENT_SLOT = 0;
  private static final int PEER_SLOT = 1;
  private static final long TIMEOUT_SECONDS = 20;

  @Override
  public AutoCloseable startServer(int number, Path directory, Endpoints endpoints)
      throws IOException {
    String scheme = certificates == null ? "http://" : "https://";
    String clientUrl = scheme + endpoints.address(number, CLIENT_SLOT);
    String peerUrl = scheme + endpoints.address(number, PEER_SLOT);
    String members =
        IntStream.range(0, Endpoints.SERVERS)
            .mapToObj(i -> "n" + i + "=" + scheme + endpoints.address(i, PEER_SLOT))
            .collect(Collectors.joining(","));
    ProcessBuilder builder =
        new ProcessBuilder(
                program,
                "--name=n" + number,
                "--data-dir=" + directory,
                "--listen-client-urls=" + clientUrl,
                "--advertise-client-urls=" + clientUrl,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=" + members,
                "--quota-backend-bytes=" + (8L << 30),
                // etcd 3.4 copies this buffer for every read, at the largest size that it ever had.
                // Without a limit, loading the keys would enlarge it far more than writes do.
                "--backend-batch-limit=1000",
                "--logger=zap",
                "--log-level=error")
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    if (certificates != null) {
      Path own = certificates.ofServer(number);
      for (String prefix : List.of("--", "--peer-")) {
        builder
            .command()
            .addAll(
                List.of(
                    prefix + "cert-file=" + own.resolve("tls.crt"),
                    prefix + "key-file=" + own.resolve("tls.key"),
                    prefix + "trusted-ca-file=" + own.resolve("ca.crt"),
                    prefix + "client-cert-auth"));
      }
    }
    // These variables could override the flags, and point etcd at a real cluster's files.
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD_"));
    Process etcd = builder.start();
    return () -> etcd.destroyForcibly().waitFor();
  }

  @Override
  public Client connect(Endpoints endpoints) throws IOException {
    if (certificates == null) {
      return new Caller(keys, endpoints, InsecureChannelCredentials.create());
    }
    Path own = certificates.ofClient();
    return new Caller(
        keys,
        endpoints,
        TlsChannelCredentials.newBuilder()
            .keyManager(own.resolve("tls.crt").toFile(), own.resolve("tls.key").toFile())
            .trustManager(own.resolve("ca.crt").toFile())
            .build());
  }

  private static final class Caller implements StoreClient {
    /// The leader that any client of this process found in its latest [#applied].
    private static final AtomicInteger LEADER = new AtomicInteger();

    private final KeySpace keys;

    /// One for each server. A channel connects at its first call.
    private final List<KVGrpc.KVStub> stubs = new ArrayList<>();

    Caller(KeySpace keys, Endpoints endpoints, ChannelCredentials credentials) {
      this.keys = keys;
      for (int number = 0; number < Endpoints.SERVERS; number++) {
        stubs.add(
            KVGrpc.newStub(
                NettyChannelBuilder.forAddress(
                        Endpoints.HOST, endpoints.port(number, CLIENT_SLOT), credentials)
                    .directExecutor()
                    .build()));
      }
    }

    private KVGrpc.KVStub leader() {
      return stubs.get(LEADER.get());
    }

    @Override
    public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
      return () ->
          Caller.<PutResponse>call(
              reply -> leader().put(put(keys.randomKey(), bytes), reply), _ -> true);
    }

    private static PutRequest put(String key, int bytes) {
      return PutRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8(key))
          .setValue(ByteString.copyFromUtf8(KeySpace.randomValue(bytes)))
          .build();
    }

    @Override
    public CompletableFuture<Outcome<Long>> load(int first, int end) {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      for (int number = first; number < end; number++) {
        puts.addSuccess(
            RequestOp.newBuilder().setRequestPut(put(keys.key(number), keys.valueBytes())));
      }
      return Caller.<TxnResponse>call(
          reply -> leader().txn(puts.build(), reply), TxnResponse::getSucceeded);
    }

    @Override
    public CompletableFuture<Outcome<Long>> read() {
      return Caller.<RangeResponse>call(
          reply -> leader().range(get(keys.randomKey()), reply),
          found ->
              found.getKvsCount() == 1 && found.getKvs(0).getValue().size() == keys.valueBytes());
    }

    private static RangeRequest get(String key) {
      return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    }

    private static <T> CompletableFuture<Outcome<Long>> call(
        Consumer<StreamObserver<T>> start, Predicate<T> isExpected) {
      CompletableFuture<Outcome<Long>> result = new CompletableFuture<>();
      start.accept(
          new Receiver<>(
              reply ->
                  result.complete(
                      isExpected.test(reply)
                          ? SUCCESS
                          : new Outcome.Unknown<>("unexpected reply: " + reply)),
              result::completeExceptionally));
      return result;
    }

    @Override
    public long applied() {
      for (int number = 0; number < stubs.size(); number++) {
        StatusResponse status =
            MaintenanceGrpc.newBlockingStub(stubs.get(number).getChannel())
                .withWaitForReady()
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .status(StatusRequest.getDefaultInstance());
        if (status.getLeader() == status.getHeader().getMemberId()) {
          LEADER.set(number);
        }
      }
      return KVGrpc.newBlockingStub(leader().getChannel())
          .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .range(get("none"))
          .getHeader()
          .getRevision();
    }

    @Override
    public AutoCloseable watch(LongAdder events) throws IOException, InterruptedException {
      CountDownLatch created = new CountDownLatch(KeySpace.DIRECTORIES);
      StreamObserver<WatchRequest> stream =
          WatchGrpc.newStub(leader().getChannel())
              .watch(
                  new Receiver<WatchResponse>(
                      response -> {
                        events.add(response.getEventsCount());
                        if (response.getCreated()) {
                          created.countDown();
                        }
                      },
                      _ -> {})); // The caller notices that events are missing.
      for (int number = 0; number < KeySpace.DIRECTORIES; number++) {
        String directory = KeySpace.directory(number);
        stream.onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(directory))
                        .setRangeEnd(ByteString.copyFromUtf8(directory + "~")))
                .build());
      }
      if (!created.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        throw new IOException("etcd did not create " + created.getCount() + " of the watchers");
      }
      return () -> stream.onError(new IOException("the watchers are no longer needed"));
    }
  }
}
