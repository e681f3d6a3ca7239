package io.bowline.raft;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.database.DatabaseProgram;
import io.bowline.raft.runtime.database.StoppedDatabase;
import io.bowline.raft.storage.common.ServiceDirectory;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Implemented by a [StateMachine] that persists its own state, for example in an embedded
/// database. After a restart, the node resumes after the last entry that the state contains and
/// applies no entry twice.
///
/// To make that possible, the state machine stores a few small records for the library: the applied
/// index, the sessions, and the replies kept for retries. At the end of each `apply`, write
/// [CommittedBatch#records()] in the same transaction as the effects of the commands.
///
/// The database must guarantee three things across a crash or a power failure:
///
/// 1. **Transactions are atomic.** A transaction of `apply` survives whole or not at all, in all
///    tables or column families. It may span several batches.
/// 2. **Only the newest writes are lost.** If a write of `apply` or [#restore] survives, so do all
///    earlier writes of both. Neither method needs an fsync otherwise, because lost writes are
///    repeated. But if `restore` bypasses the database's log, for example by copying files, it must
///    make its data durable before it returns.
/// 3. **[#store] is durable** when it returns.
///
/// `restore` may use any number of transactions, and must replace whatever it finds, including the
/// remains of an interrupted restore. Snapshots may include the library's records or omit them. A
/// restore counts as finished only after a transaction of `apply` has followed it and survived;
/// until then, each start repeats it.
///
/// Report an error of the database as a [io.bowline.raft.disk.StorageException], from any method,
/// query or view. It may be anywhere in the cause chain, for example inside an
/// [java.io.UncheckedIOException]. Create it with `StorageException.corrupt` after a failed
/// checksum, and with `unreadable` after `EIO` on a read. The node then blames this replica instead
/// of the command or query, and can heal it: see docs/operations/damaged-database.md. If the state
/// machine is also a [ComparableState], the host's scrubber reads the whole state again and again
/// to find such errors early.
public interface DurableState extends Snapshottable {
  /// Returns all stored library records; a new state has none. This is the first method called when
  /// the group is opened, on the opening thread. It is also called before and after each
  /// [#restore], and between batches by the scrubber. It must return whatever records exist, even
  /// after an interrupted restore.
  ///
  /// @return the records that were put and not deleted since, in any order
  /// @throws Exception if the records cannot be read; the group then fails to open
  List<StateRecord> stored() throws Exception;

  /// Replaces a damaged database by an empty one, without relying on anything in it. The node calls
  /// this just before it restores a verified snapshot, while no view is open. After a crash in this
  /// method the database must still open, with any content, because the node repeats the restore.
  ///
  /// The default does nothing, which is enough if [#stored], [#store] and [#restore] work on a
  /// damaged database.
  ///
  /// @throws Exception if the database cannot be replaced; the node then halts, unless it is a
  ///   [shortage][#isOutOfDiskSpace]
  default void replaceDamagedDatabase() throws Exception {}

  /// Returns whether [#reopenDatabase] cures an error that has failed a batch, a sync or a restore.
  /// Never return true after a failed fsync. Called on any thread; it must not throw.
  ///
  /// @param error the first storage error in the exception's cause chain
  /// @return true to have the database reopened instead of halting the node; false by default
  default boolean needsReopening(StorageException error) {
    return false;
  }

  /// Returns whether the node may call [#reopenDatabase] after an
  /// [unreadable][StorageException#unreadable] block has failed a batch or a sync. It does so only
  /// while no leader can heal the database, and a failure of that call does not halt it. The node
  /// then also repeats a healing that a read error has failed. Called between batches; it must not
  /// throw.
  ///
  /// @return true only if `reopenDatabase` discards every effect of the failed batch, and keeps
  ///   failing after a failed fsync; false by default
  default boolean reopensAfterReadError() {
    return false;
  }

  /// Closes the database and opens it again. Like a crash, this may lose the newest writes, so also
  /// discard anything in memory that was derived from them. The node calls this after a backoff,
  /// while no view is open. It then calls [#stored], and applies the lost entries again.
  ///
  /// @throws Exception if the database cannot be opened; the node repeats the call after a
  ///   [retryable][StorageException#retryable] storage error, and otherwise heals or halts
  default void reopenDatabase() throws Exception {}

  /// Stores records in a separate transaction, which must be durable when this method returns. The
  /// library calls it before and after each [#restore], and before a rebuild, to mark the state as
  /// invalid.
  ///
  /// @param changes the records to put or delete atomically
  /// @throws Exception if the records cannot be stored; the node then halts
  void store(List<StateRecord> changes) throws Exception;

  /// Returns whether the database is short of disk space or file descriptors. While it is, the node
  /// accepts no new entries, as when the log's disk is full. It still applies those that it has, so
  /// report the shortage early. Called after each batch or read, and five times a second during a
  /// shortage, never concurrently with `apply`; it should return quickly.
  ///
  /// If [#restore], or [#store] around it, throws a
  /// [retryable][io.bowline.raft.disk.StorageException#retryable] storage error, the node repeats
  /// the restore once this method returns false.
  ///
  /// @return whether the node should refuse new entries; false by default
  default boolean isOutOfDiskSpace() {
    return false;
  }

  /// Returns whether so many writes wait for disk space that the node must apply no further batch.
  /// Called like [#isOutOfDiskSpace], but only during a shortage. Waiting inside `apply` instead
  /// would hide the shortage, and keep the node from closing.
  ///
  /// @return whether to pause applying; false by default
  default boolean isWriteBacklogFull() {
    return false;
  }

  /// Returns the current values of the `bowline.database` metrics. The keys are `bytes`,
  /// `cache.bytes`, `pending.merge.bytes`, `handler.exceptions`, which counts the unexpected
  /// exceptions that did not halt the node, `undeclared.tables`, `calls.pending`,
  /// `calls.oldest.seconds`, and `stalled`, which is 1 while the database delays writes and
  /// otherwise 0. Any may be missing, and other keys are ignored.
  ///
  /// The keys `succeeded/NAME`, `rejected/NAME` and `failed/NAME` give the running totals of the
  /// `bowline.commands` counters for one command name.
  ///
  /// Called when the node starts, and then every five seconds until it returns an empty map. It
  /// runs on any thread, and a last call may overlap the closing of the node.
  ///
  /// @return the values by key; empty by default
  default Map<String, Long> databaseMetrics() {
    return Map.of();
  }

  /// Checks that this version of the service can find the stored data. Called when the node opens
  /// an intact state, and after each restore. It should take little time, change nothing, and
  /// ignore storage errors, which the node handles when it meets them.
  ///
  /// @return why the node must not use this state; empty by default. The node then fails to open,
  ///   or halts after the restore. Its files stay valid for another version
  default Optional<String> checkStoredTables() {
    return Optional.empty();
  }

  /// Describes a mismatch between the service and its data that does not stop the node. The node
  /// reports it as the failing work `tables`. Called like [#databaseMetrics], and after each
  /// restore or hash.
  ///
  /// @return the current problem; empty by default
  default Optional<String> tableProblem() {
    return Optional.empty();
  }

  /// Describes rows that were stored although they read back changed. The node reports them as the
  /// failing work `read_back`. Unlike a [#tableProblem], that stops no release, which may be the
  /// cure. Called like [#tableProblem].
  ///
  /// @return the tables and fields; empty by default
  default Optional<String> changedRows() {
    return Optional.empty();
  }

  /// Returns how many bytes a full snapshot must leave free for the database. Called on any thread,
  /// also while a snapshot is written; it must not throw.
  ///
  /// @param directory where the node writes its snapshots
  /// @return at least 0, and 0 if the database is on another volume
  default long diskBytesToKeepFree(Path directory) {
    return 0;
  }

  /// Returns the last entry in a state that no node is using.
  ///
  /// @param state the opened database
  /// @return the entry's index and term
  /// @throws Exception if the state is empty or unreadable, or its records mark an incomplete
  ///   restore
  static EntryId lastApplied(DurableState state) throws Exception {
    return new StoppedDatabase(state.stored()).lastApplied();
  }

  /// Lets `bowline disaster` read this kind of database. Call it from a `main` method, and give
  /// that class as `--database-main`. See docs/operations/recover.md.
  ///
  /// ```java
  /// public static void main(String[] args) {
  ///   System.exit(DurableState.runDatabaseTool(Accounts::open, args));
  /// }
  /// ```
  ///
  /// It prints to standard output, and blocks. It verifies a database by writing its snapshot, and
  /// takes it for corrupt only after `StorageException.corrupt` or `unreadable`.
  ///
  /// @param <C> the command type
  /// @param <R> the reply type
  /// @param factory opens a `DurableState` on the given file or directory. That is a temporary copy
  ///   beside the database, so it needs as much free space, and the original never changes
  /// @param args the arguments of `main`
  /// @return the exit code: 0 done, 1 failed, 2 wrong usage
  static <C, R> int runDatabaseTool(StateMachineFactory<C, R> factory, String... args) {
    PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
    return DatabaseProgram.run(new CopiedDatabaseOpener(factory), out, args);
  }

  /// Writes a backup of a state that no node is using, for `bowline restore`. This is a last
  /// resort: **the backup lacks all writes after the returned entry, even acknowledged ones**. See
  /// docs/operations/recover.md. Blocks, and temporarily needs twice the backup's size on disk.
  ///
  /// @param state the opened database, which is only read
  /// @param dataDirectory the replica's data directory, which may be corrupt and is only searched
  ///   for the marker of an incomplete restore. In a host directory any replica's marker counts,
  ///   unless you give `snapshots/INCARNATION`. Null if the directory is lost; a partial state can
  ///   then go unnoticed if your snapshots include the library's records
  /// @param initial the settings with which the group was bootstrapped, of which the levels are
  ///   used. May be null if the members or settings have changed since, because the state then
  ///   records them
  /// @param backup a new file, which appears only when it is complete and durable
  /// @param progress receives the bytes of three passes over the state: write, verify and copy
  /// @return the last entry that the backup includes
  /// @throws Exception if the state is empty, unreadable or partly restored, `initial` is needed
  ///   but null, or the file exists or cannot be written
  static EntryId backUp(
      DurableState state,
      @Nullable Path dataDirectory,
      @Nullable GroupSettings initial,
      Path backup,
      SnapshotPace progress)
      throws Exception {
    FileDisk disk = new FileDisk();
    if (dataDirectory != null) {
      Path log = ServiceDirectory.log(dataDirectory);
      StoppedDatabase.requireNoRestore(disk, dataDirectory);
      if (disk.exists(log)) { // The caller may have given a service's whole directory.
        StoppedDatabase.requireNoRestore(disk, log);
      }
    }
    StoppedDatabase database = new StoppedDatabase(state.stored());
    database.backUp(
        () -> StateMachineAdapter.adapt(state, state.snapshot(), "Snapshottable.snapshot"),
        initial,
        disk,
        backup.toAbsolutePath(),
        progress);
    return database.lastApplied();
  }
}
