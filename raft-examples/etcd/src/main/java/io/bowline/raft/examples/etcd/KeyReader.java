package io.bowline.raft.examples.etcd;

import static java.util.Comparator.comparing;

import com.google.common.collect.Iterators;
import io.bowline.raft.codec.ProtobufCodec;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Reads keys, at the current revision or an old one, for one query or command.
final class KeyReader {
  /// The current version of each key.
  static final Table<String, KeyValue> KEYS =
      Table.of("keys", KeyCodec.utf8(), ProtobufCodec.of(KeyValue.parser()));

  private final RocksView view;
  private final History history;
  private final SizeLimit limit;

  KeyReader(RocksView view) {
    this(view, new History(view), new SizeLimit());
  }

  KeyReader(RocksView view, History history, SizeLimit limit) {
    this.view = view;
    this.history = history;
    this.limit = limit;
  }

  /// Returns the current version of a key. All fields of a missing key are zero.
  KeyValue get(String key) {
    return view.get(KEYS, key).orElse(KeyValue.getDefaultInstance());
  }

  static boolean exists(KeyValue kv) {
    return kv.getVersion() > 0;
  }

  Stream<KeyValue> scan(KeyRange range) {
    return view.scan(KEYS.range().from(range.start()).before(range.end())).map(Map.Entry::getValue);
  }

  RangeResponse range(RangeRequest request) {
    long revision = request.getRevision() > 0 ? request.getRevision() : history.current();
    history.requireReadable(revision);
    long pageSize = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;

    Map<String, KeyValue> page = new TreeMap<>();
    long count = 0;
    var keys = keysAt(revision, KeyRange.of(request.getKey(), request.getRangeEnd()));
    while (keys.hasNext()) {
      KeyValue kv = keys.next();
      count++;
      if (!request.getCountOnly() && count <= pageSize) {
        page.put(KeyRange.key(kv), limit.charge(request.getKeysOnly() ? withoutValue(kv) : kv));
      }
    }
    if (!request.getKeysOnly() && !page.isEmpty()) {
      page.putAll(history.replacedSince(revision, page::containsKey, limit::charge));
    }
    return RangeResponse.newBuilder()
        .setHeader(history.header())
        .addAllKvs(page.values())
        .setCount(count)
        .setMore(!request.getCountOnly() && count > pageSize)
        .build();
  }

  /// Returns the keys of a revision in order. Keys that have changed since then lack their values,
  /// because they are all held in memory, and a request may need the values of only a few.
  private Iterator<KeyValue> keysAt(long revision, KeyRange range) {
    SizeLimit memory = new SizeLimit();
    var changed =
        history.replacedSince(revision, range::contains, kv -> memory.charge(withoutValue(kv)));
    var restored = changed.values().stream().filter(KeyReader::exists);
    var unchanged = scan(range).filter(kv -> kv.getModRevision() <= revision);
    return Iterators.mergeSorted(
        List.of(restored.iterator(), unchanged.iterator()), comparing(KeyRange::key));
  }

  private static KeyValue withoutValue(KeyValue kv) {
    return kv.toBuilder().clearValue().build();
  }

  boolean holds(Compare compare) {
    KeyValue kv = get(KeyRange.text(compare.getKey()));
    if (!exists(kv) && compare.getTarget() == Compare.CompareTarget.VALUE) {
      return false; // A missing key's numbers are zero, but it has no value to compare.
    }
    int order =
        switch (compare.getTarget()) {
          case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
          case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
          case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
          default -> KeyRange.text(kv.getValue()).compareTo(KeyRange.text(compare.getValue()));
        };
    return switch (compare.getResult()) {
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case NOT_EQUAL -> order != 0;
      default -> order == 0;
    };
  }
}
