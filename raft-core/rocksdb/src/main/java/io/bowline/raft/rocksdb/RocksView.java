package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.HeldRows;
import io.bowline.raft.rocksdb.engine.KeySpan;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.runtime.service.UndecodableRowException;
import io.bowline.raft.threads.QueryHeapGuard;
import io.bowline.raft.validation.LossyWrites;
import io.bowline.raft.validation.StringRequests;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Spliterator;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Reads the tables. A view and its streams are valid only during the call that received the view,
/// and only on that thread. A storage error is thrown as an [UncheckedIOException] whose cause is a
/// [io.bowline.raft.disk.StorageException].
public sealed class RocksView permits RocksTransaction {
  record DecodingFailure(Table<?, ?> table, Throwable cause) {
    UndecodableRowException toException() {
      return new UndecodableRowException(table.id.toString(), cause);
    }
  }

  /// Has one row, after the first correction of the date.
  static final Table<String, GroupDate> DATE =
      new Table<>(TableId.BUILT_IN_PREFIX + "date", KeyCodec.utf8(), GroupDate.CODEC);

  private final Engine.Reader reader;
  private final BooleanSupplier cancelled;
  private final QueryClock clock;

  /// The writes of earlier batches that wait for the log. They hide the stored values.
  private final HeldRows held;

  /// The uncommitted writes, which hide the held and stored values. An empty value is a deletion.
  final NavigableMap<byte[], Optional<byte[]>> changes = KeySpan.newMap();

  /// The first storage error or forbidden use of a table, which the application may have caught.
  private @Nullable RuntimeException failure;

  /// Why a key or value did not decode for the current command, which may have caught it.
  @Nullable DecodingFailure decodingFailure;

  /// Set once the running handler has exceeded a limit or written a value that would change, so
  /// that it cannot continue.
  @Nullable Rejection forcedRejection;

  private boolean finished;

  /// Null unless this view serves a query.
  private @Nullable QueryHeapGuard heapGuard;

  /// Null unless this view serves a handler.
  private @Nullable TableChecker checker;

  RocksView(Engine.Reader reader, BooleanSupplier cancelled) {
    this(reader, cancelled, QueryClock.NONE);
  }

  RocksView(Engine.Reader reader, BooleanSupplier cancelled, QueryClock clock) {
    this.clock = clock;
    this.reader = reader;
    this.cancelled = cancelled;
    this.held = reader.held();
    changes.putAll(reader.deferred().changes());
    changes.keySet().removeIf(key -> held.get(key) != null); // a held write is newer
  }

  /// Returns the replicated time, the clock of [TimerTable]'s deadlines. A command gets its exact
  /// time. A query gets an estimate, which can be past a deadline whose timer has not fired; see
  /// [io.bowline.raft.QueryableStateMachine#attachClock].
  public long timeNanos() {
    requireUsable();
    return clock.timeNanos().getAsLong();
  }

  /// Returns the date, to the millisecond. A command gets its [exact date][RocksTransaction#now]. A
  /// query gets an estimate, which differs between replicas, can step back, and can be past an
  /// instant whose timer has not fired. If this host sees no majority of agreeing clocks, the
  /// estimate can lag by as long as the group was down.
  ///
  /// @throws Rejection if there is no estimate, as in a service without [RocksService#usingDates]
  public Instant now() {
    GroupDate stored = storedDate();
    OptionalLong agreed = clock.agreedMillis().get();
    if (stored == null) {
      return Instant.ofEpochMilli(agreed.orElseThrow(() -> new Rejection(GroupDate.NOT_AGREED)));
    }
    // The stored date lags whenever the estimate of the replicated time does.
    return Instant.ofEpochMilli(
        Math.max(stored.millisAt(timeNanos()), agreed.orElse(Long.MIN_VALUE)));
  }

  final @Nullable GroupDate storedDate() {
    return get(DATE, "").orElse(null);
  }

  /// Returns null unless the leader of this term has corrected the date.
  final @Nullable GroupDate dateIn(long term) {
    GroupDate stored = storedDate();
    return stored != null && stored.term() == term ? stored : null;
  }

  /// Returns the key's value, or empty if the table does not contain the key.
  public final <K, V> Optional<V> get(Table<K, V> table, K key) {
    requireUsable(table);
    byte[] encoded = table.encodeKey(key);
    Optional<byte[]> uncommitted = changes.get(encoded);
    Optional<byte[]> changed = uncommitted != null ? uncommitted : held.get(encoded);
    if (changed != null) {
      return changed.flatMap(value -> decodeValue(table, encoded, value));
    }
    byte[] stored;
    try {
      stored = reader.get(encoded);
    } catch (RuntimeException e) {
      failure = e;
      throw e;
    }
    if (stored == null) {
      return Optional.empty();
    }
    onRowRead(encoded, stored);
    return decodeValue(table, encoded, stored);
  }

  private <V> Optional<V> decodeValue(Table<?, V> table, byte[] key, byte[] value) {
    countReturnedRow(key.length, value.length);
    V decoded = decode(table, table::decodeValue, value);
    // A faulty codec's null must have the same effect in every batch, and in earlier releases. They
    // take a handler's own row for absent, and throw for a stored row without halting.
    return decoded == null && isOwnWrite(key)
        ? Optional.empty()
        : Optional.of(requireNonNull(decoded, Table.DECODED_NULL));
  }

  /// Returns whether the running handler has written the key.
  boolean isOwnWrite(byte[] key) {
    return false;
  }

  /// Returns all entries in ascending key order. See [#scan(Table.Range)].
  public final <K, V> Stream<Map.Entry<K, V>> scan(Table<K, V> table) {
    return scan(table.range());
  }

  /// Returns the entries whose keys start with the prefix. See [#scan(Table.Range)].
  public final <K, V> Stream<Map.Entry<K, V>> scan(Table<K, V> table, K prefix) {
    return scan(table.range().withPrefix(prefix));
  }

  /// Returns the entries of a range, in its order. The stream is lazy, uses bounded memory and need
  /// not be closed. A transaction may write while it scans, and the scan sees the writes to keys
  /// that it has not reached. In a command or timer, each returned row counts against the [read
  /// limit][RocksService#maxReadBytes(int, long)].
  ///
  /// RocksDB steps over recently deleted keys one by one. In a table that serves as a queue, store
  /// the position of the head and scan [from][Table.Range#from] there.
  public final <K, V> Stream<Map.Entry<K, V>> scan(Table.Range<K, V> range) {
    requireUsable(range.table);
    return entries(range.span)
        .map(entry -> {
          countReturnedRow(entry.getKey().length, entry.getValue().length);
          return decode(range.table, range.table::decode, entry);
        });
  }

  /// Like [#scan(Table.Range)], but returns only the keys, and decodes no values.
  public final <K> Stream<K> keys(Table.Range<K, ?> range) {
    requireUsable(range.table);
    return entries(range.span)
        .map(entry -> {
          countReturnedRow(entry.getKey().length, 0);
          return decode(range.table, range.table::decodeKey, entry.getKey());
        });
  }

  /// Called before a row is decoded for the caller, whether it is stored, cached or uncommitted.
  /// Replicas differ in where they find a row and in how far they read ahead, but not in these
  /// calls. Only a transaction counts them.
  void countReturnedRow(int keyBytes, int valueBytes) {}

  final <S, T> T decode(Table<?, ?> table, Function<S, T> decoder, S stored) {
    try {
      return decoder.apply(stored);
    } catch (Throwable e) { // Kotlin and Scala codecs throw checked exceptions too.
      decodingFailure = new DecodingFailure(table, e);
      throw e;
    }
  }

  final Stream<Map.Entry<byte[], byte[]>> entries(KeySpan span) {
    requireUsable();
    return StreamSupport.stream(new Scan(span), false);
  }

  /// Returns the sum of the rows' hashes. A sum lets a transaction update it row by row.
  long stateHash() {
    return entries(KeySpan.ALL).mapToLong(row -> hashOf(row.getKey(), row.getValue())).sum();
  }

  /// Returns 0 for an absent row.
  static long hashOf(byte[] key, byte @Nullable [] value) {
    if (value == null) {
      return 0;
    }
    CRC32C checksum = new CRC32C();
    checksum.update(key);
    checksum.update(value);
    // A CRC is linear, so two rows that swap their values could otherwise keep their sum.
    return new SplittableRandom(checksum.getValue() | (long) key.length << 32).nextLong();
  }

  /// Returns a key's value without [#changes], or null if it has none.
  final byte @Nullable [] valueBeforeChanges(byte[] key) {
    Optional<byte[]> value = held.get(key);
    return value != null ? value.orElse(null) : reader.get(key);
  }

  final void reportUsesTo(TableChecker tableChecker) {
    checker = tableChecker;
  }

  final void requireUsable(Table<?, ?> table) {
    requireUsable();
    check(tables -> tables.onUse(table.id));
  }

  /// Encodes a key that is about to be written or deleted.
  final <K> byte[] encodeChecked(Table<K, ?> table, K key) {
    // This text and the one for a value are a stored format of feature level 4.
    return LossyWrites.handledBy(problem -> onLossyWrite(table + " cannot store a key: " + problem))
        .call(() -> table.encodeKey(key));
  }

  final <K, V> byte[] encodeChecked(Table<K, V> table, byte[] storedKey, V value) {
    Consumer<String> onProblem = text -> onLossyWrite(table + " cannot store a value: " + text);
    byte[] encoded =
        LossyWrites.handledBy(onProblem, readBack -> verify(table, readBack))
            .call(() -> table.encodeValue(value));
    // Only some codecs change such a string, and they cannot all report it.
    if (value instanceof String text
        && StringRequests.indexOfHalfPair(text) >= 0
        && Arrays.equals(encoded, table.encodeValue(asStoredByUtf8(text)))) {
      onProblem.accept(Table.HALF_PAIR);
    }
    check(tables -> tables.onWrite(table, storedKey, encoded));
    return encoded;
  }

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // The table takes strings.
  private static <V> V asStoredByUtf8(String text) {
    return (V) new String(text.getBytes(UTF_8), UTF_8);
  }

  private void verify(Table<?, ?> table, LossyWrites.ReadBack readBack) {
    String problem;
    Throwable cause = null;
    try {
      String field = readBack.changedField(checker != null && checker.failsOnUse);
      if (field == null) {
        return;
      }
      problem = field + " would read back changed";
    } catch (Throwable e) { // Below feature level 5, not even an Error may change the result.
      // The message may quote the row, so only the log gets it.
      problem = "reading it back throws " + e.getClass().getName();
      cause = e;
    }
    onChangedRow(table.id, table.id + " cannot store a value: " + problem, cause);
  }

  /// Called for a value that did not read back equal. It is stored if this returns.
  void onChangedRow(TableId table, String problem, @Nullable Throwable cause) {
    check(tables -> tables.onChangedRow(table, problem, cause));
  }

  /// Makes the batch fail, even if the application catches the returned exception.
  final RuntimeException fail(RuntimeException cause) {
    failure = cause;
    return cause;
  }

  /// Called for a key or a value that would read back changed. It is stored if this returns.
  void onLossyWrite(String problem) {
    check(tables -> tables.failIfTest(problem, null));
  }

  /// Records a failed check, so that a handler cannot hide it by catching the exception.
  final void check(Consumer<TableChecker> check) {
    if (checker != null) {
      try {
        check.accept(checker);
      } catch (IllegalStateException e) {
        failure = e;
        throw e;
      }
    }
  }

  final void requireUsable() {
    if (finished) {
      throw new IllegalStateException(
          "a view, transaction or scan was used after the call that received it had returned."
              + " Collect the results inside that call");
    }
    if (failure != null) {
      throw failure;
    }
    if (forcedRejection != null) {
      throw forcedRejection;
    }
    if (cancelled.getAsBoolean()) {
      throw new CancellationException("the read was cancelled");
    }
  }

  /// Makes reads fail when the heap is almost full. Only for a query.
  final void guardHeap() {
    heapGuard = new QueryHeapGuard();
  }

  private void onRowRead(byte[] key, byte[] value) {
    if (heapGuard != null) {
      heapGuard.onRowRead(key, value);
    }
  }

  /// Makes all later use fail.
  final void finish() {
    finished = true;
  }

  /// Merges pages of stored entries with the held and uncommitted writes. It looks at the writes
  /// anew for each entry, so its result does not depend on which earlier commands have been
  /// committed.
  private final class Scan implements Spliterator<Map.Entry<byte[], byte[]>> {
    private static final int MAX_PAGE_ENTRIES = 4096;

    private final Deque<Map.Entry<byte[], byte[]>> page = new ArrayDeque<>();
    private KeySpan remaining;
    private boolean moreStored = true;

    /// Kept until the scan has passed it, because a search skips the rows of later batches.
    private Map.@Nullable Entry<byte[], Optional<byte[]>> nextHeld;

    /// Grows with each page, because many scans want only their first entry.
    private int pageEntries;

    Scan(KeySpan span) {
      remaining = span;
      nextHeld = held.firstIn(span);
      // Small pages fill the block cache. A scrub must not, because the cached copies would hide a
      // bad block from every later pass.
      pageEntries = span == KeySpan.ALL ? MAX_PAGE_ENTRIES : 1;
    }

    @Override
    public boolean tryAdvance(Consumer<? super Map.Entry<byte[], byte[]>> action) {
      requireUsable();
      while (!remaining.isEmpty()) {
        Map.Entry<byte[], byte[]> stored = peekStored();
        Map.Entry<byte[], Optional<byte[]>> changed = firstChange();
        if (stored != null
            && (changed == null || remaining.compare(stored.getKey(), changed.getKey()) < 0)) {
          remaining = remaining.past(page.removeFirst().getKey());
          onRowRead(stored.getKey(), stored.getValue());
          action.accept(stored);
          return true;
        }
        if (changed == null) {
          break;
        }
        if (stored != null && Arrays.equals(stored.getKey(), changed.getKey())) {
          page.removeFirst();
        }
        remaining = remaining.past(changed.getKey());
        if (changed.getValue().isPresent()) {
          action.accept(Map.entry(changed.getKey(), changed.getValue().get()));
          return true;
        }
      }
      return false;
    }

    private Map.@Nullable Entry<byte[], Optional<byte[]>> firstChange() {
      Map.Entry<byte[], Optional<byte[]>> newer = remaining.firstIn(changes);
      if (nextHeld != null && !remaining.contains(nextHeld.getKey())) {
        nextHeld = held.firstIn(remaining);
      }
      Map.Entry<byte[], Optional<byte[]>> older = nextHeld;
      return older == null
              || (newer != null && remaining.compare(newer.getKey(), older.getKey()) <= 0)
          ? newer
          : older;
    }

    private Map.@Nullable Entry<byte[], byte[]> peekStored() {
      if (page.isEmpty() && moreStored) {
        try {
          moreStored = reader.readPage(remaining, pageEntries, page);
        } catch (RuntimeException e) {
          failure = e;
          throw e;
        }
        pageEntries = Math.min(MAX_PAGE_ENTRIES, pageEntries * 8);
      }
      return page.peekFirst();
    }

    @Override
    public @Nullable Spliterator<Map.Entry<byte[], byte[]>> trySplit() {
      return null;
    }

    @Override
    public long estimateSize() {
      return Long.MAX_VALUE;
    }

    @Override
    public int characteristics() {
      return ORDERED | NONNULL;
    }
  }
}
