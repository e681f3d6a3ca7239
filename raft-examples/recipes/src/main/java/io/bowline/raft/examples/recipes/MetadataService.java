package io.bowline.raft.examples.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.examples.recipes.MetadataApi.Changes;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Delete;
import io.bowline.raft.examples.recipes.MetadataApi.Listing;
import io.bowline.raft.examples.recipes.MetadataApi.Page;
import io.bowline.raft.examples.recipes.MetadataApi.Published;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataApi.Since;
import io.bowline.raft.examples.recipes.MetadataApi.Status;
import io.bowline.raft.examples.recipes.MetadataApi.Tick;
import io.bowline.raft.examples.recipes.MetadataApi.Version;
import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksQuery;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimedRocksApplication;
import io.bowline.raft.rocksdb.TimerTable;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A key-value store in RocksDB with TTLs, watches on directories, and a history of changes that
/// also serves as the outbox of [MetadataPublisher] (docs/cookbook/README.md).
public class MetadataService implements TimedRocksApplication<Command, Result> {
  private static final int PAGE_SIZE = 100;

  /// Bounds the expiries and the discarded changes of one command.
  private static final int MAX_DELETES = 1_000;

  private record IndexKey(String directory, long revision) {}

  /// Every replica stores each version twice, so this format is cheaper and shorter than JSON.
  private static final Codec<Version> STORED_VERSIONS =
      Codec.of(MetadataService::encode, MetadataService::decode);

  private static final Table<String, Version> VALUES =
      Table.of("values", KeyCodec.utf8(), STORED_VERSIONS);
  private static final TimerTable<String> EXPIRIES = TimerTable.of("expiries", KeyCodec.utf8());
  private static final Table<Long, Version> HISTORY =
      Table.of("history", KeyCodec.int64(), STORED_VERSIONS);

  /// Lists each change under every directory of its key except "", so a watch reads only its own.
  private static final Table<IndexKey, Long> INDEX =
      Table.of(
          "index",
          KeyCodec.pair(
              IndexKey::new,
              IndexKey::directory,
              KeyCodec.utf8(),
              IndexKey::revision,
              KeyCodec.int64()),
          Codec.int64());

  /// Invariant: `forgotten <= published <= latest`. The history has the revisions after forgotten,
  /// except those that a restore has skipped.
  private static final Table<String, Long> MARKS =
      Table.of("marks", KeyCodec.utf8(), Codec.int64());

  private static final String FORGOTTEN = "forgotten";
  private static final String PUBLISHED = "published";
  private static final String LATEST = "latest";

  private final long historySize;

  /// @param historySize how many changes to keep, and how many may be unpublished. It affects
  ///   `apply`, so it must be the same on every replica
  public MetadataService(long historySize) {
    this.historySize = historySize;
  }

  @Override
  public Result apply(Command command, RocksTransaction tx) {
    EXPIRIES.removeDue(tx, MAX_DELETES).forEach(key -> change(tx, key, null));
    if (command instanceof Put put) {
      return put(tx, put);
    } else if (command instanceof Delete delete) {
      if (get(tx, delete.key()).value() == null) {
        return new Result(Status.CONFLICT, 0);
      }
      EXPIRIES.remove(tx, delete.key());
      change(tx, delete.key(), null);
    } else if (command instanceof Published done && done.revision() > mark(tx, PUBLISHED)) {
      tx.put(MARKS, PUBLISHED, Math.min(done.revision(), mark(tx, LATEST)));
      trimHistory(tx);
    }
    return new Result(Status.OK, mark(tx, LATEST));
  }

  private Result put(RocksTransaction tx, Put put) {
    if (put.ifRevision() != null && put.ifRevision() != get(tx, put.key()).revision()) {
      return new Result(Status.CONFLICT, get(tx, put.key()).revision());
    }
    if (mark(tx, LATEST) - mark(tx, PUBLISHED) >= historySize) {
      return new Result(Status.BACKLOG_FULL, mark(tx, LATEST));
    }
    if (put.ttlMillis() == null) {
      EXPIRIES.remove(tx, put.key());
    } else {
      EXPIRIES.schedule(tx, put.key(), Duration.ofMillis(put.ttlMillis()));
    }
    return new Result(Status.OK, change(tx, put.key(), put.value()));
  }

  /// Sets or deletes a key, records the change and wakes its watchers. Returns the revision.
  private long change(RocksTransaction tx, String key, @Nullable String value) {
    long revision = Recipes.after(mark(tx, LATEST), tx);
    Version version = new Version(revision, key, value);
    if (value == null) {
      tx.delete(VALUES, key);
    } else {
      tx.put(VALUES, key, version);
    }
    tx.put(MARKS, LATEST, revision);
    tx.put(HISTORY, revision, version);
    indexKeys(version).forEach(entry -> tx.put(INDEX, entry, revision));
    tx.signal(key);
    return revision;
  }

  /// Discards the oldest changes, but never one that is not published yet.
  private void trimHistory(RocksTransaction tx) {
    long last = Math.min(mark(tx, PUBLISHED), mark(tx, LATEST) - historySize);
    if (last <= mark(tx, FORGOTTEN)) {
      return;
    }
    var oldest = HISTORY.range().after(mark(tx, FORGOTTEN)).through(last);
    for (var change : tx.scan(oldest).limit(MAX_DELETES + 1).toList()) {
      indexKeys(change.getValue()).forEach(entry -> tx.delete(INDEX, entry));
      tx.delete(HISTORY, change.getKey());
      tx.put(MARKS, FORGOTTEN, change.getKey());
    }
  }

  private static List<IndexKey> indexKeys(Version change) {
    String key = change.key();
    List<IndexKey> entries = new ArrayList<>();
    for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1)) {
      entries.add(new IndexKey(key.substring(0, slash + 1), change.revision()));
    }
    return entries;
  }

  @Override
  public OptionalLong nextDeadline(RocksView view) {
    return EXPIRIES.nextDeadline(view);
  }

  @Override
  public Command tick() {
    return new Tick();
  }

  @Override
  public List<RocksQuery<?, ?>> queries() {
    return List.of(
        RocksQuery.lookup(MetadataApi.GET, MetadataService::get),
        RocksQuery.lookup(MetadataApi.CHANGES, MetadataService::changes),
        RocksQuery.lookup(MetadataApi.PUBLISHED, (view, _) -> mark(view, PUBLISHED)),
        RocksQuery.scan(MetadataApi.LIST, MetadataService::list));
  }

  public static Version get(RocksView view, String key) {
    return view.get(VALUES, key).orElse(new Version(0, key, null));
  }

  public static Changes changes(RocksView view, Since since) {
    long latest = mark(view, LATEST);
    if (since.revision() < mark(view, FORGOTTEN) || wasLost(view, since.revision(), latest)) {
      return new Changes(List.of(), latest, true);
    }
    List<Version> events = history(view, since).limit(PAGE_SIZE).toList();
    long next = events.size() < PAGE_SIZE ? latest : events.get(PAGE_SIZE - 1).revision();
    return new Changes(events, next, false);
  }

  /// Whether a restore has lost a revision, whose changes its watcher must then forget.
  private static boolean wasLost(RocksView view, long revision, long latest) {
    return revision < latest
        && revision > mark(view, FORGOTTEN)
        && view.get(HISTORY, revision).isEmpty();
  }

  /// Scans to the end of the range, so that the cache of scans covers later revisions too.
  private static Stream<Version> history(RocksView view, Since since) {
    if (since.directory().isEmpty()) {
      return view.scan(HISTORY.range().after(since.revision())).map(Map.Entry::getValue);
    }
    IndexKey seen = new IndexKey(since.directory(), since.revision());
    return view.scan(INDEX.range().withFirst(since.directory()).after(seen))
        .map(entry -> view.get(HISTORY, entry.getValue()).orElseThrow());
  }

  public static Listing list(RocksView view, Page page) {
    Table.Range<String, Version> keys = VALUES.range().withPrefix(page.prefix());
    return new Listing(
        view.scan(page.after() == null ? keys : keys.after(page.after()))
            .limit(PAGE_SIZE)
            .map(Map.Entry::getValue)
            .toList(),
        mark(view, LATEST));
  }

  private static long mark(RocksView view, String name) {
    return view.get(MARKS, name).orElse(0L);
  }

  /// Writes the revision, the lengths of the key and of the value (-1 if absent), and both texts.
  private static byte[] encode(Version version) {
    byte[] key = version.key().getBytes(UTF_8);
    byte[] value = Objects.requireNonNullElse(version.value(), "").getBytes(UTF_8);
    return ByteBuffer.allocate(Long.BYTES + 2 * Integer.BYTES + key.length + value.length)
        .putLong(version.revision())
        .putInt(key.length)
        .putInt(version.value() == null ? -1 : value.length)
        .put(key)
        .put(value)
        .array();
  }

  private static Version decode(ByteBuffer in) {
    long revision = in.getLong();
    int keyLength = in.getInt();
    int valueLength = in.getInt();
    return new Version(
        revision, text(in, keyLength), valueLength < 0 ? null : text(in, valueLength));
  }

  private static String text(ByteBuffer in, int length) {
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new String(bytes, UTF_8);
  }
}
