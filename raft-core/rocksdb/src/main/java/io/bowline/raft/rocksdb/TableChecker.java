package io.bowline.raft.rocksdb;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.KeySpan;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.service.UndecodableRowException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Checks one database against the tables that its service declares. It finds five mistakes:
///
/// 1. A stored table is not declared, as after a rename. The replica is refused.
/// 2. A row does not decode, in a sample or in a comparison of the replicas. This is only reported,
///    because one bad row would otherwise keep every node from starting after a power cut.
/// 3. A handler uses an undeclared table. On disk this is only reported, because throwing on the
///    upgraded members alone would make them diverge. In memory it fails the test.
/// 4. A handler writes a value that does not decode. This is checked only in memory, where it fails
///    the test. Without declared tables it is only reported, because a correct service may never
///    read a table with the codec that wrote it.
/// 5. A codec finds that a written value would read back changed. In memory it fails the test. On
///    disk it is reported, unless [RocksTransaction] rejects the command.
///
/// All of its own reads are [probes][Engine#probe], so the work depends on the number of tables and
/// not of rows. A probe without an answer proves nothing, and passes.
///
/// Thread-safe.
final class TableChecker {
  static final String ALLOW_PROPERTY = "bowline.allowUndeclaredTables";

  private static final GuardedLogger LOG = GuardedLogger.of(TableChecker.class);
  private static final String RUNBOOK = "docs/guide/releases.md#table-checks";
  private static final String READ_BACK_GUIDE = "docs/guide/codecs.md#a-row-reads-back-equal";
  private static final int ROWS_PER_END = 4;
  private static final int MAX_REPORTED_TABLES = 10;

  private final Engine engine;
  private final DeclaredTables declared;
  final boolean failsOnUse;
  private final Set<TableId> usedUndeclared = new ConcurrentSkipListSet<>();

  private final Set<TableId> reportedUndecodable = new ConcurrentSkipListSet<>();

  /// The first changed row that each table has stored since the database was opened.
  private final Map<TableId, String> changedRows = new ConcurrentSkipListMap<>();

  private record BadRow(KeySpan fromKey, UndecodableRowException error) {
    String description() {
      return requireNonNull(error.getMessage());
    }
  }

  /// One bad row of each table that has one. Guarded by this object.
  private final SortedMap<TableId, BadRow> badRows = new TreeMap<>();

  TableChecker(Engine engine, DeclaredTables declared, boolean failsOnUse) {
    this.engine = engine;
    this.declared = declared;
    this.failsOnUse = failsOnUse;
  }

  /// Called for every read and write of a handler.
  void onUse(TableId id) {
    if (declared.allowsUse(id)) {
      return;
    }
    if (failsOnUse) {
      throw new IllegalStateException(describeUse(List.of(id)));
    }
    if (usedUndeclared.size() < MAX_REPORTED_TABLES && usedUndeclared.add(id)) {
      LOG.warn(null, describeUse(List.of(id)) + "; see " + RUNBOOK);
    }
  }

  /// Called for every row that a handler writes.
  void onWrite(Table<?, ?> table, byte[] storedKey, byte[] storedValue) {
    if (failsOnUse && !reportedUndecodable.contains(table.id)) {
      checkDecoding(table, "key", () -> table.decodeKey(storedKey));
      checkDecoding(table, "value", () -> table.decodeValue(storedValue));
    }
  }

  /// Called when a handler's key or value would read back changed, as a map with a comparator does.
  /// A test fails instead of seeing a rejection, which it could mistake for an intended one.
  void failIfTest(String problem, @Nullable Throwable cause) {
    if (failsOnUse) {
      throw describeChange(problem, cause);
    }
  }

  /// Called for a row that is stored although it did not read back equal.
  void onChangedRow(TableId table, String problem, @Nullable Throwable cause) {
    failIfTest(problem, cause);
    if (changedRows.size() < MAX_REPORTED_TABLES
        && changedRows.putIfAbsent(table, problem) == null) {
      LOG.warn(cause, describeStored(problem));
    }
  }

  static IllegalStateException describeChange(String problem, @Nullable Throwable cause) {
    return new IllegalStateException(problem + "; see " + READ_BACK_GUIDE, cause);
  }

  private static String describeStored(String problems) {
    return "a changed row was stored, which a service rejects from feature level 5. Normalize the"
        + " value before the write; see "
        + READ_BACK_GUIDE
        + ". Details: "
        + problems;
  }

  /// Implements [io.bowline.raft.DurableState#changedRows].
  Optional<String> changedRows() {
    return changedRows.isEmpty()
        ? Optional.empty()
        : Optional.of(describeStored(String.join("; also, ", changedRows.values())));
  }

  private void checkDecoding(Table<?, ?> table, String part, Supplier<?> decoding) {
    Throwable thrown =
        UserCodeGuard.attempt(() -> requireNonNull(decoding.get(), Table.DECODED_NULL));
    if (thrown == null) {
      return;
    }
    String problem =
        "%s cannot decode a %s that it has just encoded. Fix its type or codec: %s"
            .formatted(table, part, thrown);
    if (declared.isComplete()) {
      throw new IllegalStateException(problem, thrown);
    }
    reportedUndecodable.add(table.id);
    LOG.warn(thrown, problem);
  }

  private static String describeUse(Collection<TableId> tables) {
    return "the service uses "
        + join(tables)
        + ", which it does not declare. If the table has rows, this version refuses its next"
        + " start. Pass it to RocksService.of, or declare a timer table with RocksService.timers"
        + (tables.stream().anyMatch(id -> id.callTableName() != null)
            ? ", or a call table with RocksService.calls. If this version has renamed a call table,"
                + " restore the old name instead, and follow docs/operations/diverged.md"
            : "");
  }

  /// Implements [io.bowline.raft.DurableState#checkStoredTables].
  synchronized Optional<String> checkStored() {
    if (!declared.isComplete()) {
      return Optional.empty();
    }
    badRows.clear();
    declared.active().values().forEach(this::sample);
    badRows
        .values()
        .forEach(row -> LOG.warn(row.error().getCause(), row.description() + "; see " + RUNBOOK));

    Set<TableId> unknown = findUnknownTables();
    if (unknown.isEmpty()) {
      return Optional.empty();
    }
    List<TableId> retired = unknown.stream().filter(declared.retired()::contains).toList();
    List<TableId> undeclared = unknown.stream().filter(id -> !retired.contains(id)).toList();
    List<String> problems = new ArrayList<>();
    List<String> remedies = new ArrayList<>();
    if (!undeclared.isEmpty()) {
      problems.add(
          "the database has rows in "
              + join(undeclared)
              + ", which this version of the service does not declare");
      remedies.add(
          "If the name was changed, restore the old name. Otherwise declare or retire the table.");
    }
    if (!retired.isEmpty()) {
      boolean areCalls = retired.stream().allMatch(id -> id.callTableName() != null);
      problems.add(
          (areCalls
                  ? "the database has a pending call in "
                  : "the database has a pending timer in ")
              + join(retired)
              + ", which this version of the service has retired");
      remedies.add(
          areCalls
              ? "Run the previous version until it has completed the retired calls."
              : "Run the previous version until it has fired or cancelled the retired timers.");
    }
    String problem = String.join("; also, ", problems);
    if (Boolean.getBoolean(ALLOW_PROPERTY)) {
      LOG.warn(null, problem + ". Continuing, because " + ALLOW_PROPERTY + " is set");
      return Optional.empty();
    }
    return Optional.of(
        problem
            + ". The data is intact. "
            + String.join(" ", remedies)
            + " See "
            + RUNBOOK
            + ". If you are rolling back a version that wrote the table, start with -D"
            + ALLOW_PROPERTY
            + "=true, and follow docs/operations/diverged.md#during-an-upgrade");
  }

  /// Searches only between the known tables, so that their deleted keys cost nothing.
  private Set<TableId> findUnknownTables() {
    Set<TableId> known = new TreeSet<>(declared.active().keySet());
    // Older members would still fire the timers of a retired table, so it must have none.
    declared.retired().stream().filter(id -> !id.isTimerTable()).forEach(known::add);
    Set<TableId> unknown = new TreeSet<>();
    KeySpan rest = KeySpan.ALL;
    for (TableId id : known) {
      collectTables(rest.before(id.span().start), unknown);
      rest = rest.from(id.span().end);
    }
    collectTables(rest, unknown);
    return unknown;
  }

  private void collectTables(KeySpan gap, Set<TableId> found) {
    KeySpan rest = gap;
    while (!rest.isEmpty() && found.size() < MAX_REPORTED_TABLES) {
      List<Map.Entry<byte[], byte[]>> first = engine.probe(rest, 1);
      if (first == null && !rest.descending) {
        rest = rest.reversed(); // A queue has its deleted keys at one end only.
      } else if (first == null) {
        LOG.warn(
            null,
            "part of the database was not checked for undeclared tables, because it has too many"
                + " deleted keys or cannot be read");
        return;
      } else if (first.isEmpty()) {
        return;
      } else {
        TableId id = TableId.ofKey(first.getFirst().getKey());
        if (!id.isBuiltIn() && isInUse(id)) {
          found.add(id);
        }
        rest = rest.descending ? rest.before(id.span().start) : rest.from(id.span().end);
      }
    }
  }

  /// Returns whether a table's rows forbid the start. A drained timer table keeps a bookkeeping
  /// row, which does not count. A drained call table counts until it is retired, because the other
  /// members may start its next call at any time.
  private boolean isInUse(TableId id) {
    String calls = id.callTableName();
    if (!id.isTimerTable() || (calls != null && !declared.retired().contains(id))) {
      return true;
    }
    KeySpan span =
        calls == null ? TimerTable.headSpan(id.name()) : CallTable.undeclared(calls).countSpan();
    List<?> head = engine.probe(span, 1);
    return head != null && !head.isEmpty();
  }

  /// Updates the table's entry in [#badRows], unless none of its rows can be read.
  private void sample(Table<?, ?> table) {
    KeySpan all = table.range().span;
    BadRow known = badRows.get(table.id);
    for (KeySpan part :
        known == null
            ? List.of(all, all.reversed())
            : List.of(known.fromKey(), all, all.reversed())) {
      List<Map.Entry<byte[], byte[]>> rows = engine.probe(part, ROWS_PER_END);
      if (rows != null) {
        badRows.remove(table.id);
        if (!rows.stream().allMatch(row -> checkRow(table, row))) {
          return;
        }
      }
    }
  }

  /// Returns a check for the rows of one scan, which records the first bad row of each table.
  Consumer<Map.Entry<byte[], byte[]>> newScanCheck() {
    if (!declared.isComplete()) {
      return _ -> {};
    }
    Map<TableId, Table<?, ?>> readable = new HashMap<>(declared.active());
    return row -> {
      Table<?, ?> table = readable.get(TableId.ofKey(row.getKey()));
      if (table != null && table.range().span.contains(row.getKey()) && !checkRow(table, row)) {
        readable.remove(table.id);
      }
    };
  }

  /// Returns whether the row decodes, and records it otherwise.
  private boolean checkRow(Table<?, ?> table, Map.Entry<byte[], byte[]> row) {
    Throwable thrown = UserCodeGuard.attempt(() -> table.requireDecodable(row));
    if (thrown != null) {
      byte[] key = row.getKey();
      synchronized (this) {
        badRows.put(
            table.id,
            new BadRow(
                table.range().span.from(key),
                new UndecodableRowException(table.id.toString(), thrown)));
      }
    }
    return thrown == null;
  }

  /// Implements [io.bowline.raft.DurableState#tableProblem].
  synchronized Optional<String> problem() {
    // Sample again, because a command may have replaced or deleted the bad rows.
    List.copyOf(badRows.keySet()).forEach(id -> sample(requireNonNull(declared.active().get(id))));
    List<String> problems = new ArrayList<>();
    if (!usedUndeclared.isEmpty()) {
      problems.add(describeUse(usedUndeclared));
    }
    if (!badRows.isEmpty()) {
      problems.add(
          "this version of the service cannot read "
              + join(badRows.keySet())
              + ". Stop any release or rollback, and "
              + UndecodableRowException.REMEDY
              + ". For example, "
              + badRows.values().iterator().next().description());
    }
    return problems.isEmpty() ? Optional.empty() : Optional.of(String.join("; also, ", problems));
  }

  Map<String, Long> metrics() {
    return declared.isComplete()
        ? Map.of("undeclared.tables", (long) usedUndeclared.size())
        : Map.of();
  }

  private static String join(Collection<TableId> tables) {
    return tables.stream().map(TableId::toString).collect(Collectors.joining(" and "));
  }
}
