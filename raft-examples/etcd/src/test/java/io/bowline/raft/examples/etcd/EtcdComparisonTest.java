package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.Requests.allKeysAt;
import static io.bowline.raft.examples.etcd.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import io.etcd.jetcd.api.CompactionRequest;
import io.etcd.jetcd.api.CompactionResponse;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrantResponse;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.LeaseTimeToLiveRequest;
import io.etcd.jetcd.api.LeaseTimeToLiveResponse;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Sends the same random requests to the example and to a real etcd. The example must give etcd's
/// answer, or `UNIMPLEMENTED`. `-Dseed=N` chooses other requests.
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class EtcdComparisonTest {
  private static final long SEED = Long.decode(System.getProperty("seed", "1"));
  private static final int ROUNDS = 60;
  private static final int REQUESTS_PER_ROUND = 50;
  private static final Duration MINUTE = Duration.ofMinutes(1);

  /// How long the watches must agree, because etcd sends past events only every 100 ms.
  private static final Duration CATCH_UP_TIME = Duration.ofMillis(300);

  private final Random random = new Random(SEED);
  private final RandomRequests requests = new RandomRequests(random);
  private final List<ManagedChannel> channels = new ArrayList<>();

  /// How often each error, or "OK", was the answer.
  private final Map<String, Integer> answers = new TreeMap<>();

  private Programs programs;
  private ManagedChannel example;
  private ManagedChannel etcd;
  private long compacted;

  @BeforeEach
  void startStores(@TempDir Path directory) throws Exception {
    programs = new Programs(directory);
    String address = programs.startEtcd();
    programs.startStore();
    etcd = connect(address);
    example = connect(programs.endpoint(2));
  }

  @AfterEach
  void stopStores() {
    channels.forEach(ManagedChannel::shutdownNow);
    programs.close();
  }

  @Test
  void exampleGivesTheAnswersOfEtcd() {
    compact(0);
    compact(0);
    compare(KVGrpc.getPutMethod(), put("large", "x".repeat(1_500_000)));
    compare(KVGrpc.getPutMethod(), put("large", "x".repeat(1_600_000)));
    compare(KVGrpc.getDeleteRangeMethod(), Requests.delete("large", ""));

    for (int round = 0; round < ROUNDS; round++) {
      compareRound();
      compact(requests.revision());
    }

    System.out.println("answers with seed " + SEED + ": " + answers);
    assertThat(answers.get("OK")).isGreaterThan(ROUNDS * REQUESTS_PER_ROUND / 2);
    assertThat(String.join("\n", answers.keySet()))
        .contains("duplicate key", "key not found", "has been compacted", "lease not found");
  }

  /// Opens some watches, sends requests, and compares what the watches have received.
  private void compareRound() {
    try (WatchRecorder ours = new WatchRecorder(example, compacted);
        WatchRecorder theirs = new WatchRecorder(etcd, compacted)) {
      List<WatchCreateRequest> watches = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        watches.add(requests.watch());
        ours.create(watches.get(i));
        theirs.create(watches.get(i));
      }
      for (int i = 0; i < REQUESTS_PER_ROUND; i++) {
        compareAnyRequest();
      }
      compare(KVGrpc.getRangeMethod(), allKeysAt(0));
      await()
          .atMost(Duration.ofSeconds(20))
          .during(CATCH_UP_TIME)
          .untilAsserted(() ->
              assertThat(ours.transcript())
                  .as("seed %d: %s", SEED, watches)
                  .isEqualTo(theirs.transcript()));
    }
  }

  private void compareAnyRequest() {
    switch (random.nextInt(16)) {
      case 0, 1, 2 -> compare(KVGrpc.getPutMethod(), requests.put());
      case 3 -> compare(KVGrpc.getDeleteRangeMethod(), requests.delete());
      case 4, 5, 6, 7 -> compare(KVGrpc.getRangeMethod(), requests.range(random.nextBoolean()));
      case 8 -> grant(requests.ttl());
      case 9 -> useLease(requests.lease());
      default -> compare(KVGrpc.getTxnMethod(), requests.txn());
    }
  }

  private void useLease(long id) {
    switch (random.nextInt(3)) {
      case 0 -> revoke(id);
      case 1 ->
          compare(
              LeaseGrpc.getLeaseKeepAliveMethod(),
              LeaseKeepAliveRequest.newBuilder().setID(id).build());
      default ->
          compare(
              LeaseGrpc.getLeaseTimeToLiveMethod(),
              LeaseTimeToLiveRequest.newBuilder().setID(id).build());
    }
  }

  /// Makes etcd use the ID that the example chose.
  private void grant(long ttl) {
    var method = LeaseGrpc.getLeaseGrantMethod();
    var request = LeaseGrantRequest.newBuilder().setTTL(ttl);
    Object ours = call(example, method, request.build());
    if (ours instanceof LeaseGrantResponse granted) {
      request.setID(granted.getID());
      // A short lease gets no keys, because the stores would not expire it at the same moment.
      if (granted.getTTL() > Duration.ofMinutes(20).toSeconds()) {
        requests.leases.add(granted.getID());
      }
    }
    assertThat(ours).as("a lease of %d s", ttl).isEqualTo(call(etcd, method, request.build()));
  }

  private void revoke(long id) {
    compare(LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  private void compact(long revision) {
    var request = CompactionRequest.newBuilder().setRevision(revision).build();
    if (compare(KVGrpc.getCompactMethod(), request) instanceof CompactionResponse) {
      compacted = revision;
    }
  }

  private <Q extends Message> Object compare(
      MethodDescriptor<Q, ? extends Message> method, Q request) {
    Object ours = call(example, method, request);
    answers.merge(ours instanceof String error ? error : "OK", 1, Integer::sum);
    if (!ours.toString().startsWith("UNIMPLEMENTED")) {
      assertThat(ours)
          .as("seed %d: %s of %.2000s", SEED, method.getBareMethodName(), request)
          .isEqualTo(call(etcd, method, request));
    }
    if (ours instanceof RangeResponse range) {
      requests.revision = range.getHeader().getRevision();
    }
    return ours;
  }

  /// Returns the comparable part of the response, or the error as text.
  private static <Q> Object call(
      ManagedChannel store, MethodDescriptor<Q, ? extends Message> method, Q request) {
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(MINUTE);
    try {
      return comparable(ClientCalls.blockingUnaryCall(store, method, options, request));
    } catch (StatusRuntimeException e) {
      return e.getMessage();
    }
  }

  /// Removes the IDs and the term from every header, and the exact time that a lease has left.
  private static Message comparable(Message message) {
    if (message instanceof ResponseHeader header) {
      return ResponseHeader.newBuilder().setRevision(header.getRevision()).build();
    }
    Message.Builder copy = message.toBuilder();
    for (var field : message.getAllFields().entrySet()) {
      if (field.getValue() instanceof Message part) {
        copy.setField(field.getKey(), comparable(part));
      } else if (field.getValue() instanceof List<?> parts) {
        copy.setField(field.getKey(), parts.stream().map(it -> comparable((Message) it)).toList());
      }
    }
    if (copy instanceof LeaseTimeToLiveResponse.Builder lease) {
      lease.setTTL(Math.min(lease.getTTL(), 1));
    }
    return copy.build();
  }

  private ManagedChannel connect(String address) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
            .proxyDetector(_ -> null)
            .build();
    channels.add(channel);
    await("a store at " + address)
        .atMost(MINUTE.multipliedBy(2))
        .until(() -> {
          channel.resetConnectBackoff();
          return call(channel, KVGrpc.getRangeMethod(), allKeysAt(0)) instanceof RangeResponse;
        });
    return channel;
  }
}
