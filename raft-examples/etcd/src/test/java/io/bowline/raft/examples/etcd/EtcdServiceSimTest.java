package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.EtcdService.CHANGES;
import static io.bowline.raft.examples.etcd.EtcdService.COMPACT;
import static io.bowline.raft.examples.etcd.EtcdService.DELETE;
import static io.bowline.raft.examples.etcd.EtcdService.GRANT;
import static io.bowline.raft.examples.etcd.EtcdService.PUT;
import static io.bowline.raft.examples.etcd.EtcdService.RANGE;
import static io.bowline.raft.examples.etcd.EtcdService.RENEW;
import static io.bowline.raft.examples.etcd.EtcdService.REVOKE;
import static io.bowline.raft.examples.etcd.EtcdService.TTL;
import static io.bowline.raft.examples.etcd.EtcdService.TXN;
import static io.bowline.raft.examples.etcd.Requests.allKeysAt;
import static io.bowline.raft.examples.etcd.Requests.bytes;
import static io.bowline.raft.examples.etcd.Requests.delete;
import static io.bowline.raft.examples.etcd.Requests.put;
import static io.bowline.raft.examples.etcd.Requests.putAll;
import static io.bowline.raft.examples.etcd.Requests.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.rpc.Status;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedService;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.Compare.CompareResult;
import io.etcd.jetcd.api.Compare.CompareTarget;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.LeaseGrantResponse;
import io.etcd.jetcd.api.LeaseKeepAliveResponse;
import io.etcd.jetcd.api.LeaseTimeToLiveResponse;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EtcdServiceSimTest {
  private SimulatedService<Command, Reply> store = SimulatedCluster.of(1).serve(service());

  private static ServiceUnderTest<Command, Reply, RocksStateMachine<Command, Reply>> service() {
    return ServiceUnderTest.of(EtcdService.SERVICE);
  }

  @SimTest(seeds = 1, firstSeed = 6, nodes = 3, clients = 2)
  @Tag("slow")
  void historyExplainsTheKeysUnderFaults(SimCluster simulation) {
    simulation.run(
        service()
            .asking(EtcdServiceSimTest::anyCommand)
            .reading(RANGE, random -> allKeysAt(random.nextInt(50)))
            .watching(CHANGES, _ -> 1L, (_, page) -> page.getHeader().getRevision() + 1)
            .holding(state -> state.inspect(EtcdServiceSimTest::requireHistoryExplainsKeys)));
  }

  private static Command anyCommand(RandomGenerator random, long serial) {
    String key = "k" + random.nextInt(4);
    long lease = Math.max(0, serial + 10 - random.nextInt(20)); // A lease's ID is a log index.
    return switch (random.nextInt(10)) {
      case 0 -> DELETE.command(delete(key, "k3"));
      case 1 -> COMPACT.command(serial / 4);
      case 2, 3 -> GRANT.command(1L);
      case 4 -> (random.nextBoolean() ? RENEW : REVOKE).command(lease);
      case 5, 6 -> TXN.command(putAll(put("k", "t" + serial), put(key, "", lease)).build());
      default -> PUT.command(put(key, "v" + serial));
    };
  }

  /// A client that lists the oldest revision, and then watches, must arrive at the current keys.
  private static Void requireHistoryExplainsKeys(RocksView view) {
    long oldest = Math.max(1, new History(view).compacted);
    var keys = new TreeMap<String, KeyValue>();
    for (KeyValue kv : new KeyReader(view).range(allKeysAt(oldest)).getKvsList()) {
      keys.put(KeyRange.key(kv), kv);
    }
    for (Event event : new History(view).changes(oldest + 1).getEventsList()) {
      String key = KeyRange.key(event.getKv());
      KeyValue old =
          event.getType() == Event.EventType.PUT ? keys.put(key, event.getKv()) : keys.remove(key);
      assertThat(old).isEqualTo(event.hasPrevKv() ? event.getPrevKv() : null);
    }
    assertThat(new KeyReader(view).range(allKeysAt(0)).getKvsList())
        .isEqualTo(List.copyOf(keys.values()))
        .allMatch(kv -> kv.getLease() == 0 || view.get(Leases.TTLS, kv.getLease()).isPresent());
    return null;
  }

  @Test
  void refusesADatabaseWithARenamedTable() throws Exception {
    var renamed = Table.of("old-keys", KeyCodec.utf8(), Codec.int64());
    var add = CommandType.of("add", Codec.utf8(), Codec.int64());
    var earlier =
        RocksService.withoutSafeguards()
            .command(add, (key, tx) -> tx.merge(renamed, key, 1L, Long::sum))
            .inMemory();
    earlier.call(add, "a");
    var snapshot = new ByteArrayOutputStream();
    try (var view = earlier.snapshot()) {
      view.writeTo(snapshot);
    }
    var state = EtcdService.SERVICE.inMemory();

    state.restore(new ByteArrayInputStream(snapshot.toByteArray()));

    assertThat(state.checkStoredTables()).get().asString().contains("rows in table 'old-keys'");
  }

  @Test
  void readsEveryRevisionUntilItIsCompacted() {
    store.write(PUT, put("b", "1"));
    store.write(TXN, putAll(put("\377", "2"), put("a", "2"), put("b", "2")).build());
    store.write(DELETE, delete("a", "c"));
    store.write(DELETE, delete("missing", ""));
    store.write(PUT, put("b", "3"));

    assertThat(list(allKeysAt(1))).isEmpty();
    assertThat(list(allKeysAt(2))).containsExactly("b=1");
    assertThat(list(allKeysAt(3))).containsExactly("a=2", "b=2", "\377=2");
    assertThat(list(allKeysAt(4))).containsExactly("\377=2");
    assertThat(list(allKeysAt(5))).containsExactly("b=3", "\377=2");
    assertThat(read(range("b", "").setRevision(3).build()).getKvsList())
        .extracting(kv -> List.of(kv.getCreateRevision(), kv.getModRevision(), kv.getVersion()))
        .containsExactly(List.of(2L, 3L, 2L));
    assertThat(store.read(RANGE, allKeysAt(6)).getMessage()).endsWith("is a future revision");

    store.write(COMPACT, 3L);

    assertThat(list(allKeysAt(3))).containsExactly("a=2", "b=2", "\377=2");
    assertThat(store.read(RANGE, allKeysAt(2)).getMessage()).endsWith("has been compacted");
    assertThat(store.write(COMPACT, 3L).getMessage()).endsWith("has been compacted");
    assertThat(store.read(CHANGES, 3L).getEventsCount()).isEqualTo(6);
  }

  @Test
  void firstCompactionMayNameRevisionZero() {
    assertThat(store.write(COMPACT, 0L).getMessage()).isEmpty();
    assertThat(store.write(COMPACT, 0L).getMessage()).endsWith("has been compacted");
  }

  @Test
  void limitedRangeCountsAllOfItsKeys() {
    store.write(TXN, putAll(put("a", "1"), put("b", "2"), put("c", "3"), put("d", "4")).build());

    RangeResponse page = read(range("a", "d").setLimit(2).build());

    assertThat(page.getKvsCount()).isEqualTo(2);
    assertThat(page.getCount()).isEqualTo(3);
    assertThat(page.getMore()).isTrue();
    assertThat(read(range("a", "d").setLimit(3).build()).getMore()).isFalse();
    assertThat(list(range("c", "\0").setKeysOnly(true).build())).containsExactly("c=", "d=");
    assertThat(list(range("a", "d").setCountOnly(true).build())).isEmpty();
    assertThat(list(range("d", "a").build())).isEmpty();
  }

  @Test
  void comparisonsTreatAMissingKeyAsEtcdDoes() {
    store.write(PUT, put("a", "m"));

    assertThat(holds(compare("a", CompareTarget.MOD, CompareResult.EQUAL).setModRevision(2)))
        .isTrue();
    assertThat(holds(compare("a", CompareTarget.VERSION, CompareResult.GREATER).setVersion(1)))
        .isFalse();
    assertThat(holds(compare("a", CompareTarget.VALUE, CompareResult.LESS).setValue(bytes("\377"))))
        .isTrue();
    assertThat(holds(compare("b", CompareTarget.CREATE, CompareResult.EQUAL))).isTrue();
    assertThat(holds(compare("b", CompareTarget.VALUE, CompareResult.EQUAL))).isFalse();
    assertThat(
            holds(compare("b", CompareTarget.VALUE, CompareResult.NOT_EQUAL).setValue(bytes("x"))))
        .isFalse();
  }

  @Test
  void transactionReadsItsWritesAndLeavesNothingIfAStepFails() {
    var readAll = RequestOp.newBuilder().setRequestRange(allKeysAt(0));

    assertThat(store.write(TXN, putAll(put("a", "1"), put("b", "1", 99)).build()).getMessage())
        .isEqualTo("etcdserver: requested lease not found");
    Status reply = store.write(TXN, putAll(put("c", "1")).addSuccess(readAll).build());

    RangeResponse seen = unpack(reply, TxnResponse.class).getResponses(1).getResponseRange();
    assertThat(seen.getKvsList()).extracting(KeyRange::key).containsExactly("c");
    assertThat(seen.getHeader().getRevision()).isEqualTo(2);
  }

  @Test
  void leaseExpiresInOneRevisionAndAFailoverDoesNotRenewIt() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    store = cluster.serve(service());
    long lease = grant(10);
    store.write(TXN, putAll(put("a", "", lease), put("b", "", lease), put("c", "", lease)).build());
    store.write(PUT, put("c", "detached"));
    cluster.letPass(Duration.ofSeconds(6));
    store.write(RENEW, lease);
    cluster.letPass(Duration.ofSeconds(6));
    assertThat(timeToLive(lease)).isBetween(3L, 4L);

    cluster.crash(cluster.leader());
    cluster.letPass(Duration.ofSeconds(8));

    assertThat(list(allKeysAt(0))).containsExactly("c=detached");
    assertThat(store.read(CHANGES, 4L).getEventsList())
        .extracting(
            it -> it.getType() + " " + KeyRange.key(it.getKv()) + " " + it.getKv().getModRevision())
        .containsExactly("DELETE a 4", "DELETE b 4");
    assertThat(timeToLive(lease)).isEqualTo(-1);
    assertThat(unpack(store.write(RENEW, lease), LeaseKeepAliveResponse.class).getTTL()).isZero();
  }

  private long grant(long seconds) {
    return unpack(store.write(GRANT, seconds), LeaseGrantResponse.class).getID();
  }

  private long timeToLive(long lease) {
    return unpack(store.read(TTL, lease), LeaseTimeToLiveResponse.class).getTTL();
  }

  private boolean holds(Compare.Builder compare) {
    Status reply = store.write(TXN, TxnRequest.newBuilder().addCompare(compare).build());
    return unpack(reply, TxnResponse.class).getSucceeded();
  }

  private RangeResponse read(RangeRequest request) {
    return unpack(store.read(RANGE, request), RangeResponse.class);
  }

  private List<String> list(RangeRequest request) {
    return read(request).getKvsList().stream()
        .map(kv -> KeyRange.key(kv) + "=" + KeyRange.text(kv.getValue()))
        .toList();
  }

  private static Compare.Builder compare(String key, CompareTarget target, CompareResult result) {
    return Compare.newBuilder().setKey(bytes(key)).setTarget(target).setResult(result);
  }

  private static <M extends Message> M unpack(Status reply, Class<M> type) {
    assertThat(reply.getMessage()).isEmpty();
    try {
      return reply.getDetails(0).unpack(type);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
