package io.bowline.raft.examples.etcd;

import static io.bowline.raft.examples.etcd.EtcdService.require;
import static java.util.Comparator.comparing;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.bowline.raft.codec.ProtobufCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import io.etcd.jetcd.api.*;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;

/** Runs one query or command on the tables. All changes of a command share one new revision. */
final class Store {
  /** Limits a reply, and the events of a revision. A Raft client accepts replies of 16 MiB. */
  static final int MAX_BYTES = 12 << 20;

  static final Table<String, KeyValue> KEYS =
      Table.of("keys", KeyCodec.utf8(), ProtobufCodec.of(KeyValue.parser()));
  static final Table<Long, WatchResponse> HISTORY =
      Table.of("history", KeyCodec.int64(), ProtobufCodec.of(WatchResponse.parser()));
  static final Table<String, Long> MARKS = Table.of("marks", KeyCodec.utf8(), Codec.int64());
  static final Table<Long, Long> TTLS = Table.of("ttls", KeyCodec.int64(), Codec.int64());
  static final Table<Long, Long> LEASE_BYTES = Table.of("bytes", KeyCodec.int64(), Codec.int64());
  static final Table<String, String> LEASED = Table.of("leased", KeyCodec.utf8(), Codec.utf8());
  static final TimerTable<Long> EXPIRIES = TimerTable.of("expiries", KeyCodec.int64());

  private final RocksView view;
  final long compacted;
  private final long newRevision;
  private final WatchResponse.Builder events = WatchResponse.newBuilder();
  private long current;
  private long bytes;

  Store(RocksView view) {
    this.view = view;
    compacted = view.get(MARKS, "compacted").orElse(0L);
    current = view.get(MARKS, "current").orElse(1L);
    newRevision = current + 1;
  }

  RangeResponse range(RangeRequest request) {
    long revision = request.getRevision() > 0 ? request.getRevision() : current;
    requireStored(revision, compacted);
    long limit = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
    var response = RangeResponse.newBuilder().setHeader(header());
    var keys = keysAt(revision, KeyRange.of(request.getKey(), request.getRangeEnd()));
    while (keys.hasNext()) {
      KeyValue kv = keys.next();
      response.setCount(response.getCount() + 1);
      if (!request.getCountOnly() && response.getCount() <= limit) {
        response.addKvs(counted(request.getKeysOnly() ? kv.toBuilder().clearValue().build() : kv));
      }
    }
    return response.setMore(!request.getCountOnly() && response.getCount() > limit).build();
  }

  /** If a key has changed since the revision, its first later event holds the old value. */
  private Iterator<KeyValue> keysAt(long revision, KeyRange range) {
    var old = new TreeMap<String, KeyValue>();
    view.scan(HISTORY.range().after(revision))
        .flatMap(later -> later.getValue().getEventsList().stream())
        .filter(event -> range.contains(event.getKv()))
        .forEach(it -> old.computeIfAbsent(key(it.getKv()), key -> counted(it.getPrevKv())));
    var restored = old.values().stream().filter(kv -> kv.getVersion() > 0).iterator();
    var keys = view.scan(KEYS.range().from(range.start()).before(range.end()));
    var kept = keys.map(it -> it.getValue()).filter(kv -> kv.getModRevision() <= revision);
    return Iterators.mergeSorted(List.of(restored, kept.iterator()), comparing(Store::key));
  }

  /** Returns about 1 MiB of events, in whole revisions. The header names the last revision. */
  WatchResponse changes(long from) {
    var page = WatchResponse.newBuilder().setCompactRevision(compacted).setHeader(header());
    var history = view.scan(HISTORY.range().from(Math.max(from, compacted))).iterator();
    while (bytes < 1 << 20 && history.hasNext()) {
      var revision = history.next();
      bytes += revision.getValue().getSerializedSize();
      page.mergeFrom(revision.getValue()).getHeaderBuilder().setRevision(revision.getKey());
    }
    return page.build();
  }

  LeaseTimeToLiveResponse timeToLive(long id) {
    long left = Math.max(0, EXPIRIES.get(view, id).orElse(0) - view.timeNanos()) / 1_000_000_000;
    long granted = view.get(TTLS, id).orElse(0L);
    var response = LeaseTimeToLiveResponse.newBuilder().setHeader(header()).setID(id);
    return response.setGrantedTTL(granted).setTTL(granted > 0 ? left : -1).build();
  }

  PutResponse put(PutRequest request) {
    KeyValue old = get(text(request.getKey()));
    var kv = KeyValue.newBuilder().setKey(request.getKey()).setValue(request.getValue());
    boolean exists = old.getVersion() > 0;
    kv.setCreateRevision(exists ? old.getCreateRevision() : newRevision);
    kv.setVersion(old.getVersion() + 1).setModRevision(newRevision).setLease(request.getLease());
    tx().put(KEYS, key(kv), kv.build());
    addEvent(Event.newBuilder().setKv(kv), old);
    var response = PutResponse.newBuilder().setHeader(header());
    return (request.getPrevKv() && exists ? response.setPrevKv(old) : response).build();
  }

  DeleteRangeResponse delete(DeleteRangeRequest request) {
    var response = DeleteRangeResponse.newBuilder();
    var keys = keysAt(newRevision, KeyRange.of(request.getKey(), request.getRangeEnd()));
    keys.forEachRemaining(old -> response.addPrevKvs(drop(old)));
    response.setHeader(header()).setDeleted(response.getPrevKvsCount());
    return (request.getPrevKv() ? response : response.clearPrevKvs()).build();
  }

  TxnResponse txn(TxnRequest request) {
    boolean succeeded = request.getCompareList().stream().allMatch(this::holds);
    var response = TxnResponse.newBuilder().setSucceeded(succeeded);
    for (RequestOp op : succeeded ? request.getSuccessList() : request.getFailureList()) {
      boolean latest = op.getRequestRange().getRevision() == 0;
      require(latest, Status.UNIMPLEMENTED, "a txn reads only the current revision");
      var out = response.addResponsesBuilder();
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> out.setResponseRange(range(op.getRequestRange()));
        case REQUEST_PUT -> out.setResponsePut(put(op.getRequestPut()));
        default -> out.setResponseDeleteRange(delete(op.getRequestDeleteRange()));
      }
    }
    return response.setHeader(header()).build();
  }

  private boolean holds(Compare compare) {
    KeyValue kv = get(text(compare.getKey()));
    int order =
        switch (compare.getTarget()) {
          case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
          case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
          case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
          default -> text(kv.getValue()).compareTo(text(compare.getValue()));
        };
    // A missing key's numbers are zero, but it has no value to compare.
    return (kv.getVersion() > 0 || compare.getTarget() != Compare.CompareTarget.VALUE)
        && switch (compare.getResult()) {
          case GREATER -> order > 0;
          case LESS -> order < 0;
          case NOT_EQUAL -> order != 0;
          default -> order == 0;
        };
  }

  CompactionResponse compact(long revision) {
    requireStored(revision, compacted + 1);
    tx().put(MARKS, "compacted", revision);
    // The limit bounds the transaction. The next compaction deletes the rest.
    var obsolete = view.keys(HISTORY.range().before(revision)).limit(100_000);
    obsolete.forEach(old -> tx().delete(HISTORY, old));
    return CompactionResponse.newBuilder().setHeader(header()).build();
  }

  /** A lease is a timer in replicated time, so a failover does not renew it. */
  LeaseGrantResponse grant(long seconds) {
    long id = tx().index();
    tx().put(TTLS, id, Math.max(1, seconds));
    long ttl = renew(id).getTTL();
    return LeaseGrantResponse.newBuilder().setHeader(header()).setID(id).setTTL(ttl).build();
  }

  LeaseKeepAliveResponse renew(long id) {
    view.get(TTLS, id).ifPresent(it -> EXPIRIES.schedule(tx(), id, Duration.ofSeconds(it)));
    long ttl = view.get(TTLS, id).orElse(0L); // Zero tells the client that the lease has expired.
    return LeaseKeepAliveResponse.newBuilder().setHeader(header()).setID(id).setTTL(ttl).build();
  }

  LeaseRevokeResponse revoke(long id) {
    require(tx().remove(TTLS, id).isPresent(), Status.NOT_FOUND, "requested lease not found");
    view.scan(LEASED, id + "/").forEach(key -> drop(get(key.getValue())));
    tx().delete(LEASE_BYTES, id);
    EXPIRIES.remove(tx(), id);
    return LeaseRevokeResponse.newBuilder().setHeader(header()).build();
  }

  private KeyValue get(String key) {
    return view.get(KEYS, key).orElse(KeyValue.getDefaultInstance());
  }

  private KeyValue drop(KeyValue old) {
    tx().delete(KEYS, key(old));
    var kv = KeyValue.newBuilder().setKey(old.getKey()).setModRevision(newRevision);
    addEvent(Event.newBuilder().setType(Event.EventType.DELETE).setKv(kv), old);
    return old;
  }

  private void addEvent(Event.Builder event, KeyValue old) {
    boolean repeated = old.getModRevision() == newRevision;
    require(!repeated, Status.INVALID_ARGUMENT, "duplicate key given in txn request");
    events.addEvents(counted((old.getVersion() > 0 ? event.setPrevKv(old) : event).build()));
    moveLease(old, event.getKv());
    current = newRevision;
  }

  private void moveLease(KeyValue from, KeyValue to) {
    if (from.getLease() != 0) {
      tx().delete(LEASED, from.getLease() + "/" + key(from));
      tx().merge(LEASE_BYTES, from.getLease(), (long) -from.getSerializedSize(), Long::sum);
    }
    long id = to.getLease();
    if (id != 0) {
      require(view.get(TTLS, id).isPresent(), Status.NOT_FOUND, "requested lease not found");
      tx().put(LEASED, id + "/" + key(to), key(to));
      // An expiry must fit in one revision, and a deletion takes at most four times a key's size.
      long size = tx().merge(LEASE_BYTES, id, (long) to.getSerializedSize(), Long::sum);
      require(4 * size <= MAX_BYTES, Status.RESOURCE_EXHAUSTED, "lease exceeds 3 MiB: use another");
    }
  }

  /** Ends the command. If it changed a key, this stores the revision and wakes the watches. */
  void finish() {
    if (current == newRevision) {
      tx().put(MARKS, "current", newRevision);
      tx().put(HISTORY, newRevision, events.build());
      tx().signal("");
    }
  }

  private RocksTransaction tx() {
    return (RocksTransaction) view;
  }

  private ResponseHeader header() {
    return ResponseHeader.newBuilder().setRevision(current).build();
  }

  private void requireStored(long revision, long first) {
    String prefix = "mvcc: required revision ";
    require(revision >= first, Status.OUT_OF_RANGE, prefix + "has been compacted");
    require(revision <= current, Status.OUT_OF_RANGE, prefix + "is a future revision");
  }

  private <M extends Message> M counted(M part) {
    bytes += part.getSerializedSize() + 5; // A field's tag and length take up to five bytes.
    require(bytes <= MAX_BYTES, Status.RESOURCE_EXHAUSTED, "over 12 MiB of keys: use fewer");
    return part;
  }

  /** Maps each byte to one character, which preserves the order. */
  static String text(ByteString bytes) {
    return bytes.toString(StandardCharsets.ISO_8859_1);
  }

  static String key(KeyValueOrBuilder kv) {
    return text(kv.getKey());
  }

  record KeyRange(String start, String end) {
    /** In etcd, an empty end selects one key, and a zero byte selects all later keys too. */
    static KeyRange of(ByteString key, ByteString rangeEnd) {
      String end = rangeEnd.isEmpty() ? text(key) + '\0' : text(rangeEnd);
      return new KeyRange(text(key), text(rangeEnd).equals("\0") ? "\uffff" : end);
    }

    boolean contains(KeyValue kv) {
      return start.compareTo(key(kv)) <= 0 && key(kv).compareTo(end) < 0;
    }
  }
}
