package io.bowline.raft.rocksdb;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.KeySpan;
import io.bowline.raft.runtime.date.Activation;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.validation.LossyWrites;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Reads and writes the tables for a command. Reads see the writes of this and all earlier
/// commands. The writes stay on the heap until the batch of commands ends, and on a leader until
/// its log has stored the batch. They are then committed together. If an exception fails the batch,
/// none of them is.
public final class RocksTransaction extends RocksView {
  /// The most that one command or timer may write and read.
  record Limits(long writeBytes, long readBytes) {
    static final Limits NONE = new Limits(Long.MAX_VALUE, Long.MAX_VALUE);
  }

  /// Further signals are sent at once, because a needless signal only wakes a watch in vain.
  private static final int MAX_HELD_SIGNALS = 1_000;

  /// About the heap that a row takes. Must never change, because it decides rejections.
  private static final long ROW_OVERHEAD_BYTES = 128;

  private static final int LOSSLESS_FEATURE_LEVEL = 4;
  private static final int READ_BACK_FEATURE_LEVEL = 5;

  /// Must never change, because sessions store it on every replica. It names no class or field,
  /// because a release may rename those.
  private static final String CHANGED_VALUE =
      "a value would read back changed; see the server's log";

  private static final long WARNING_BYTES = Runtime.getRuntime().maxMemory() / 4;
  private static final GuardedLogger LOG = GuardedLogger.of(RocksTransaction.class);

  private final CommittedBatch<?, ?> batch;
  private final Map<String, TimerGaps> timerGaps;

  // What the current command has done, which rollback() can still undo. Every command pays for
  // these, so they must grow only with the distinct keys that it writes.

  /// Each key's entry in [#changes] before the command first wrote it, or null if none.
  private final Map<byte[], @Nullable Optional<byte[]>> overwritten = KeySpan.newMap();

  /// Takes each removed timer out of the gap that it left.
  final List<Runnable> timerGapRepairs = new ArrayList<>();

  private final Set<String> signals = new LinkedHashSet<>();

  /// The size of the keys in [#overwritten] and of their new values. It does not depend on earlier
  /// commands, because replicas form different batches.
  private long writtenBytes;

  /// The sum of [#writtenBytes] over the finished commands and timers of this batch.
  long keptBytes;

  /// The [#stateHash] without the writes of the current command, or null if nobody has asked.
  @Nullable Long keptHash;

  /// The size of the rows returned since the latest handler began. A rollback does not reset it,
  /// because the handler may still hold those rows.
  private long readBytes;

  /// The sum of [#readBytes] over this batch's finished handlers, also the rejected ones.
  long batchReadBytes;

  /// Whether the latest timer's handler has set a timer that is already due.
  boolean hasSetDueTimer;

  /// [Limits#NONE] unless a handler is running.
  private Limits limits = Limits.NONE;

  private boolean isInHandler;
  private boolean hasWarned;

  /// Names the command type or the timer table in the log.
  private Object handler = "a command";

  RocksTransaction(
      Engine.Reader reader, CommittedBatch<?, ?> batch, Map<String, TimerGaps> timerGaps) {
    super(reader, () -> false);
    this.batch = batch;
    this.timerGaps = timerGaps;
  }

  TimerGaps timerGaps(String table) {
    return timerGaps.computeIfAbsent(table, _ -> new TimerGaps());
  }

  /// Returns the names of the timer tables that recent commands have changed.
  Set<String> changedTimerTables() {
    return timerGaps.keySet();
  }

  /// Inserts or replaces the key's value, which must not be null.
  ///
  /// @throws Rejection if the codec finds that the value would read back changed; see
  ///   docs/guide/codecs.md#a-row-reads-back-equal
  public <K, V> void put(Table<K, V> table, K key, V value) {
    requireUsable(table);
    byte[] storedKey = encodeChecked(table, key);
    write(storedKey, Optional.of(encodeChecked(table, storedKey, value)));
  }

  /// Inserts the value if the key is absent, and otherwise combines the stored value with it.
  ///
  /// @param combiner receives the stored value and `value`; must not return null
  /// @return the key's new value
  public <K, V> V merge(Table<K, V> table, K key, V value, BinaryOperator<V> combiner) {
    Optional<V> stored = get(table, key);
    V merged = stored.isPresent() ? combiner.apply(stored.get(), value) : value;
    put(table, key, merged);
    return merged;
  }

  /// Deletes the key and returns its value, if present. [#delete] saves the read.
  public <K, V> Optional<V> remove(Table<K, V> table, K key) {
    Optional<V> stored = get(table, key);
    stored.ifPresent(_ -> delete(table, key));
    return stored;
  }

  /// Deletes the key, if present.
  public <K> void delete(Table<K, ?> table, K key) {
    requireUsable(table);
    write(encodeChecked(table, key), Optional.empty());
  }

  /// Earlier releases store such a write, so it is rejected only from feature level 4 on. Outside a
  /// service's handler, it is always stored, because an exception would halt the node.
  @Override
  void onLossyWrite(String problem) {
    if (rejectsChangedRows()) {
      throw rejectChangedValue(problem, null);
    }
    super.onLossyWrite(problem);
    if (isInHandler && batch.featureLevel() >= LOSSLESS_FEATURE_LEVEL) {
      throw new Rejection(problem);
    }
  }

  @Override
  void onChangedRow(TableId table, String problem, @Nullable Throwable cause) {
    if (rejectsChangedRows()) {
      throw rejectChangedValue(problem, cause);
    }
    super.onChangedRow(table, problem, cause);
  }

  private boolean rejectsChangedRows() {
    return isInHandler && batch.featureLevel() >= READ_BACK_FEATURE_LEVEL;
  }

  private RuntimeException rejectChangedValue(String problem, @Nullable Throwable cause) {
    if (CauseChain.contains(cause, Error.class)) {
      // A replica with more heap or stack may store the row, so this one must halt.
      return fail(
          new IllegalStateException(problem + ", which other replicas may not meet", cause));
    }
    check(tables -> tables.failIfTest(problem, cause));
    forcedRejection = new Rejection(CHANGED_VALUE);
    forcedRejection.initCause(TableChecker.describeChange(problem, cause));
    return forcedRejection;
  }

  private void write(byte[] key, Optional<byte[]> value) {
    Optional<byte[]> previous = changes.put(key, value);
    if (previous == null || !overwritten.containsKey(key)) {
      overwritten.put(key, previous);
      writtenBytes += ROW_OVERHEAD_BYTES + key.length + length(value);
    } else {
      writtenBytes += length(value) - length(previous);
    }
    if (writtenBytes > limits.writeBytes()) {
      throw exceedLimit("the writes exceed maxWriteBytes=" + limits.writeBytes());
    }
    if (writtenBytes > WARNING_BYTES && !hasWarned) {
      hasWarned = true;
      LOG.warn(
          null,
          "the writes of "
              + handler
              + " fill a quarter of the heap, and more could halt every replica. Split the work,"
              + " and set maxWriteBytes; see docs/guide/state-machine.md#large-requests",
          "index",
          batch.index());
    }
  }

  @Override
  boolean isOwnWrite(byte[] key) {
    return overwritten.containsKey(key);
  }

  private static int length(Optional<byte[]> value) {
    return value.isPresent() ? value.get().length : 0;
  }

  @Override
  void countReturnedRow(int keyBytes, int valueBytes) {
    readBytes += ROW_OVERHEAD_BYTES + keyBytes + valueBytes;
    if (readBytes > limits.readBytes()) {
      throw exceedLimit("the reads exceed maxReadBytes=" + limits.readBytes());
    }
  }

  /// Sessions store the reason on every replica, so its text must never change.
  private Rejection exceedLimit(String problem) {
    forcedRejection = new Rejection(problem + ": split the work into several commands");
    return forcedRejection;
  }

  /// Runs a handler with limits on its writes and reads. This method throws a [#forcedRejection]
  /// even if the handler caught it, and the caller must clear that field.
  <T> T runLimited(Object name, Limits handlerLimits, Supplier<T> body) {
    handler = name;
    limits = handlerLimits;
    isInHandler = true;
    readBytes = 0;
    try {
      // The scope also covers a codec that the handler calls itself.
      T result =
          rejectsChangedRows()
              ? LossyWrites.refusingWith(problem -> rejectChangedValue(problem, null))
                  .call(body::get)
              : body.get();
      requireUsable();
      return result;
    } finally {
      isInHandler = false;
      limits = Limits.NONE;
      batchReadBytes += readBytes;
    }
  }

  /// Undoes the writes, timer changes and signals of the current command so far, for example before
  /// it replies with an error. In a [RocksService], the timers that fired before the command stay
  /// fired, and a timer's handler undoes only its own changes. Later writes are kept. Do not
  /// continue a scan that began before this call. Only the first 1,000 distinct signals are undone.
  public void rollback() {
    requireUsable();
    signals.clear();
    overwritten.forEach((key, previous) -> changes.compute(key, (_, _) -> previous));
    overwritten.clear();
    writtenBytes = 0;
    hasSetDueTimer = false;
    timerGapRepairs.forEach(Runnable::run);
    timerGapRepairs.clear();
  }

  /// Ends a command or a timer: sends its signals, and puts its writes beyond a rollback.
  void keepChanges() {
    keptBytes += writtenBytes;
    if (keptHash != null) {
      keptHash += hashChangeOfCommand();
    }
    decodingFailure = null; // Replicas form different batches, so it must not outlast the command.
    overwritten.clear();
    writtenBytes = 0;
    timerGapRepairs.clear();
    signals.forEach(batch::signal);
    signals.clear();
  }

  @Override
  long stateHash() {
    if (keptHash == null) {
      keptHash = super.stateHash() - hashChangeOfCommand();
    }
    return keptHash + hashChangeOfCommand();
  }

  private long hashChangeOfCommand() {
    long change = 0;
    for (var row : overwritten.entrySet()) {
      byte[] key = row.getKey();
      Optional<byte[]> previous = row.getValue();
      change += hashOf(key, Objects.requireNonNull(changes.get(key)).orElse(null));
      change -= hashOf(key, previous != null ? previous.orElse(null) : valueBeforeChanges(key));
    }
    return change;
  }

  /// Wakes the watches whose topic is a prefix of the key; see [CommittedBatch#signal].
  public void signal(String key) {
    requireUsable();
    Objects.requireNonNull(key, "the key of a signal is null");
    if (signals.size() < MAX_HELD_SIGNALS) {
      signals.add(key);
    } else {
      batch.signal(key);
    }
  }

  /// Returns the command's [log index][CommittedBatch#index].
  public long index() {
    requireUsable();
    return batch.index();
  }

  /// Returns the [term][CommittedBatch#term] of the command's entry.
  public long term() {
    requireUsable();
    return batch.term();
  }

  /// Returns the command's [replicated time][CommittedBatch#timeNanos].
  @Override
  public long timeNanos() {
    requireUsable();
    return batch.timeNanos();
  }

  /// Returns the command's date, to the millisecond. It is equal on all replicas and in every
  /// replay, and follows the wall clocks of a majority of the voters. The service must declare
  /// [RocksService#usingDates].
  ///
  /// The date stands still while it is up to a minute ahead of those clocks, and steps back if it
  /// is further ahead. Measure durations with [#timeNanos].
  ///
  /// @throws Rejection if the group has no date: it is below feature level 4, it waits for its
  ///   activation, no majority of the clocks has agreed since the last election, or a sole voter's
  ///   clock is behind the stored date. The caller then gets `Refusal.Unconfirmed`
  @Override
  public Instant now() {
    requireDateLevel();
    GroupDate date = dateIn(term());
    if (date == null) {
      throw new Rejection(
          batch.featureLevel() < Activation.FEATURE_LEVEL
              ? GroupDate.NOT_AGREED
              : GroupDate.UNKNOWN);
    }
    return Instant.ofEpochMilli(date.millisAt(timeNanos()));
  }

  boolean hasBuiltInCommands() {
    return batch.featureLevel() >= BuiltInCommand.FEATURE_LEVEL;
  }

  void requireDateLevel() {
    if (!hasBuiltInCommands()) {
      throw new Rejection(GroupDate.LEVEL_TOO_LOW);
    }
  }

  /// Returns the group's [level][CommittedBatch#applicationLevel] at the command.
  public int applicationLevel() {
    requireUsable();
    return batch.applicationLevel();
  }
}
