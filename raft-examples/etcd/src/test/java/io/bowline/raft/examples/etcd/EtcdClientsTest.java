package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.Requests.bytes;
import static io.bowline.raft.examples.etcd.Requests.delete;
import static io.bowline.raft.examples.etcd.Requests.put;
import static io.bowline.raft.examples.etcd.Requests.putAll;
import static io.bowline.raft.examples.etcd.Requests.range;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.UnknownFieldSet;
import io.etcd.jetcd.api.CompactionRequest;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.WatchCancelRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchProgressRequest;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.BlockingClientCall;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Runs three nodes in one process, and uses them with etcdctl and with gRPC's stubs.
@Tag("slow")
@Timeout(120)
class EtcdClientsTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private static Programs programs;
  private static ManagedChannel channel;
  private static KVGrpc.KVBlockingStub kv;

  @BeforeAll
  static void startStore(@TempDir Path directory) throws Exception {
    programs = new Programs(directory);
    programs.startStore();
    await()
        .atMost(MINUTE)
        .untilAsserted(() -> assertThat(programs.log("store")).contains("n3 listens"));
    channel =
        Grpc.newChannelBuilder(programs.endpoint(2), InsecureChannelCredentials.create())
            .proxyDetector(_ -> null)
            .build();
    kv = KVGrpc.newBlockingStub(channel);
    await().atMost(MINUTE).ignoreExceptions().until(() -> kv.put(put("ready", "")).hasHeader());
  }

  @AfterAll
  static void stopStore() {
    programs.close();
    channel.shutdownNow();
  }

  @Test
  void etcdctlReadsWritesAndCompacts() throws Exception {
    long first = kv.put(put("colour/a", "red")).getHeader().getRevision();
    assertThat(etcdctl("put colour/a green --prev-kv")).isEqualTo("OK colour/a red");
    String txn = "value(\"colour/a\") = \"green\"\n\nput colour/b blue\n\nget colour/a\n\n";
    assertThat(programs.run(command("txn"), txn).output()).startsWith("SUCCESS");

    assertThat(etcdctl("get colour/ --prefix")).isEqualTo("colour/a green colour/b blue");
    assertThat(etcdctl("get colour/ --prefix --rev " + first)).isEqualTo("colour/a red");
    assertThat(etcdctl("del colour/ --prefix")).isEqualTo("2");
    assertThat(etcdctl("compaction " + (first + 1))).startsWith("compacted revision");
    assertThat(etcdctl("get colour/a --rev " + first))
        .endsWith("Error: etcdserver: mvcc: required revision has been compacted");
    assertThat(etcdctl("watch colour/a --rev " + first)).contains("has been compacted");
  }

  @Test
  void etcdctlWatchesAKeyExpire() throws Exception {
    long start = kv.put(put("worker", "starting")).getHeader().getRevision();
    programs.start("watch", command("watch worker --rev " + start));
    String lease = etcdctl("lease grant 600").split(" ", -1)[1];
    assertThat(etcdctl("put worker up --lease " + lease)).isEqualTo("OK");
    assertThat(etcdctl("lease keep-alive --once " + lease)).endsWith("TTL(600)");
    assertThat(etcdctl("lease timetolive " + lease)).containsPattern("remaining\\((59\\d|600)s\\)");
    assertThat(etcdctl("lease revoke " + lease)).endsWith("revoked");
    kv.put(put("worker", "again", grant(2)));

    await()
        .atMost(MINUTE)
        .untilAsserted(() ->
            assertThat(programs.log("watch"))
                .isEqualToNormalizingWhitespace(
                    "PUT worker starting PUT worker up DELETE worker PUT worker again DELETE worker"));
  }

  @Test
  void etcdctlShowsOneLeaderAndIsRefusedWhatTheStoreOmits() throws Exception {
    await()
        .atMost(MINUTE)
        .untilAsserted(() -> assertThat(etcdctl("endpoint status")).containsOnlyOnce("true"));
    for (String omitted :
        List.of("member list", "get a --sort-by=MODIFY", "put a --ignore-value")) {
      assertThat(etcdctl(omitted)).contains("Unimplemented");
    }
  }

  @Test
  void unsupportedOptionsAreRefusedAtAnyDepth() {
    var newer = UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build();
    var newerPut = put("refused", "").toBuilder().setUnknownFields(newer).build();
    var nested = RequestOp.newBuilder().setRequestTxn(TxnRequest.getDefaultInstance());
    var compare = Compare.newBuilder().setKey(bytes("a"));

    assertFails("UNIMPLEMENTED", () -> kv.txn(putAll(newerPut).build()));
    assertFails(
        "UNIMPLEMENTED", () -> kv.txn(putAll(put("refused", "")).addFailure(nested).build()));
    assertFails(
        "UNIMPLEMENTED",
        () -> kv.txn(putAll().addCompare(compare.clone().setTargetValue(4)).build()));
    assertFails(
        "Compare.range_end",
        () -> kv.txn(putAll().addCompare(compare.setRangeEnd(bytes("b"))).build()));
    assertFails("min_mod_revision", () -> kv.range(range("a", "").setMinModRevision(1).build()));
    assertFails(
        "physical", () -> kv.compact(CompactionRequest.newBuilder().setPhysical(true).build()));
    assertFails("key is not provided", () -> kv.deleteRange(delete("", "\0")));
    assertThat(kv.range(range("refused", "").build()).getCount()).isZero();
  }

  @Test
  void progressFollowsTheEventsOfEveryWatchOnTheStream() throws Exception {
    long first = kv.put(put("progress/old", "")).getHeader().getRevision();
    var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
    long quiet = create(stream, "progress/quiet", "", 0);
    long rewound = create(stream, "progress/", "progress0", first);
    assertThat(stream.read().getEventsList())
        .singleElement()
        .matches(it -> it.getKv().getModRevision() == first);
    long last = kv.put(put("unwatched", "")).getHeader().getRevision();

    stream.write(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());

    WatchResponse progress = stream.read();
    assertThat(progress.getWatchId()).isEqualTo(-1);
    assertThat(progress.getHeader().getRevision()).isGreaterThanOrEqualTo(last);
    stream.write(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(rewound))
            .build());
    assertThat(stream.read().getCanceled()).isTrue();
    kv.put(put("progress/quiet", ""));
    assertThat(stream.read().getWatchId()).isEqualTo(quiet);
    stream.cancel("done", null);
  }

  @Test
  void watchOfAnEmptyRangeIsCanceledAndOneWithoutAKeyStartsAtTheFirst() throws Exception {
    var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
    assertThat(create(stream, "b", "a", 0)).isEqualTo(-1);
    long first = create(stream, "", "A", 0);

    kv.put(put("0", ""));

    assertThat(stream.read())
        .returns(first, WatchResponse::getWatchId)
        .returns(1, WatchResponse::getEventsCount);
    stream.cancel("done", null);
  }

  @Test
  void quietWatchThatAsksForNotificationsLearnsOfLaterRevisions() throws Exception {
    var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
    var watch = WatchCreateRequest.newBuilder().setKey(bytes("quiet")).setProgressNotify(true);
    stream.write(WatchRequest.newBuilder().setCreateRequest(watch).build());
    WatchResponse created = stream.read();
    for (int i = 0; i < 100; i++) {
      kv.put(put("busy", ""));
    }

    WatchResponse notification = stream.read();

    assertThat(notification.getWatchId()).isEqualTo(created.getWatchId());
    assertThat(notification.getEventsList()).isEmpty();
    assertThat(notification.getHeader().getRevision())
        .isGreaterThan(created.getHeader().getRevision());
    stream.cancel("done", null);
  }

  @Test
  void largeRequestsAreRefusedAndAWatchThatReadsLateMissesNothing() throws Exception {
    var stream = WatchGrpc.newBlockingV2Stub(channel).watch();
    create(stream, "large/", "large0", 0);
    String mebibyte = "x".repeat(1 << 20);
    long lease = grant(600);
    List<Long> written = new ArrayList<>();
    for (int i = 0; i < 13; i++) {
      written.add(kv.put(put("large/" + i, mebibyte, i < 2 ? lease : 0)).getHeader().getRevision());
    }

    assertFails("over 3 MiB", () -> kv.put(put("large/x", mebibyte, lease)));
    assertFails("over 12 MiB", () -> kv.range(range("large/", "large0").build()));
    assertFails("over 12 MiB", () -> kv.deleteRange(delete("large/", "large0")));
    assertFails("request is too large", () -> kv.put(put("large/x", "x".repeat(1_600_000))));
    assertThat(kv.range(range("large/", "large0").setLimit(1).build()).getCount()).isEqualTo(13);
    List<Long> seen = new ArrayList<>();
    while (seen.size() < written.size()) {
      stream.read().getEventsList().forEach(event -> seen.add(event.getKv().getModRevision()));
    }
    assertThat(seen).isEqualTo(written);
    stream.cancel("done", null);

    for (int i = 0; i < written.size(); i++) {
      kv.put(put("large/" + i, "small"));
    }
    var old = range("large/", "large0").setRevision(written.get(12));
    assertThat(kv.range(old.setLimit(1).build()).getKvs(0).getValue().size()).isEqualTo(1 << 20);
    assertThat(kv.range(old.setCountOnly(true).build()).getCount()).isEqualTo(13);
  }

  private static long create(
      BlockingClientCall<WatchRequest, WatchResponse> stream, String key, String end, long start)
      throws Exception {
    var watch = WatchCreateRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
    stream.write(WatchRequest.newBuilder().setCreateRequest(watch.setStartRevision(start)).build());
    WatchResponse created = stream.read();
    assertThat(created.getCreated()).isTrue();
    return created.getWatchId();
  }

  private static long grant(long seconds) {
    var request = LeaseGrantRequest.newBuilder().setTTL(seconds).build();
    return LeaseGrpc.newBlockingStub(channel).leaseGrant(request).getID();
  }

  private static void assertFails(String reason, ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageContaining(reason);
  }

  /// Returns the output as one line.
  private static String etcdctl(String arguments) throws Exception {
    return programs.run(command(arguments), "").output().strip().replaceAll("\\s+", " ");
  }

  private static List<String> command(String arguments) {
    String endpoints =
        String.join(",", programs.endpoint(1), programs.endpoint(2), programs.endpoint(3));
    return Stream.concat(
            Stream.of(
                Programs.find("etcdctl", "bowline.etcdctl"),
                "--endpoints=" + endpoints,
                "--command-timeout=30s"),
            Stream.of(arguments.split(" ")))
        .toList();
  }
}
