package io.bowline.raft.examples.etcd;

import io.bowline.raft.codec.ProtobufCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.etcd.jetcd.api.CompactionResponse;
import io.etcd.jetcd.api.Event;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.WatchResponse;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/// The store's revisions, as one query or command sees them. All changes of a command share one new
/// revision. Each event also holds its key's previous version, so the events serve both watches and
/// reads of old revisions.
final class History {
  static final Table<Long, WatchResponse> EVENTS =
      Table.of("history", KeyCodec.int64(), ProtobufCodec.of(WatchResponse.parser()));
  static final Table<String, Long> MARKS = Table.of("marks", KeyCodec.utf8(), Codec.int64());
  private static final String CURRENT = "current";
  private static final String COMPACTED = "compacted";

  private static final int PAGE_BYTES = 1 << 20;

  /// Bounds a compaction's transaction. The next compaction deletes the rest.
  private static final int MAX_REVISIONS_PER_COMPACTION = 100_000;

  /// The oldest revision that can be read, or -1 before the first compaction.
  final long compacted;

  /// The revision of this command's changes.
  final long newRevision;

  private final RocksView view;
  private final WatchResponse.Builder newEvents = WatchResponse.newBuilder();

  History(RocksView view) {
    this.view = view;
    compacted = view.get(MARKS, COMPACTED).orElse(-1L);
    newRevision = view.get(MARKS, CURRENT).orElse(1L) + 1;
  }

  /// Returns the latest revision, which is the new one once the command has changed a key.
  long current() {
    return newEvents.getEventsCount() > 0 ? newRevision : newRevision - 1;
  }

  ResponseHeader header() {
    return ResponseHeader.newBuilder().setRevision(current()).build();
  }

  void requireReadable(long revision) {
    EtcdError.COMPACTED.throwIf(revision < compacted);
    EtcdError.FUTURE_REVISION.throwIf(revision > current());
  }

  /// Returns, in order, for the selected keys that have changed since a revision, their version at
  /// that revision. The first later event of a key holds it. Its number is zero if the key did not
  /// exist.
  ///
  /// @param retained reduces a version to the part that the caller needs
  Map<String, KeyValue> replacedSince(
      long revision, Predicate<String> isSelected, UnaryOperator<KeyValue> retained) {
    Map<String, KeyValue> versions = new TreeMap<>();
    view.scan(EVENTS.range().after(revision))
        .flatMap(later -> later.getValue().getEventsList().stream())
        .forEach(event -> {
          String key = KeyRange.key(event.getKv());
          if (isSelected.test(key) && !versions.containsKey(key)) {
            versions.put(key, retained.apply(event.getPrevKv()));
          }
        });
    return versions;
  }

  /// Returns about 1 MiB of events, in whole revisions. The header names the last revision.
  WatchResponse changes(long from) {
    var page = WatchResponse.newBuilder().setCompactRevision(compacted).setHeader(header());
    var revisions = view.scan(EVENTS.range().from(Math.max(from, compacted))).iterator();
    long bytes = 0;
    while (bytes < PAGE_BYTES && revisions.hasNext()) {
      var revision = revisions.next();
      bytes += revision.getValue().getSerializedSize();
      page.addAllEvents(revision.getValue().getEventsList());
      page.getHeaderBuilder().setRevision(revision.getKey());
    }
    return page.build();
  }

  void add(Event event) {
    newEvents.addEvents(event);
  }

  /// Ends the command. If it changed a key, this stores the revision and wakes the watches.
  void finish(RocksTransaction tx) {
    if (current() == newRevision) {
      tx.put(MARKS, CURRENT, newRevision);
      tx.put(EVENTS, newRevision, newEvents.build());
      tx.signal("");
    }
  }

  CompactionResponse compact(long revision, RocksTransaction tx) {
    EtcdError.COMPACTED.throwIf(revision == compacted);
    requireReadable(revision);
    tx.put(MARKS, COMPACTED, revision);
    view.keys(EVENTS.range().before(revision))
        .limit(MAX_REVISIONS_PER_COMPACTION)
        .forEach(obsolete -> tx.delete(EVENTS, obsolete));
    return CompactionResponse.newBuilder().setHeader(header()).build();
  }
}
