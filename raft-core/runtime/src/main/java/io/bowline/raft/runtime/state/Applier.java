package io.bowline.raft.runtime.state;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.StateRecord;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/// The runtime's view of a state machine. The public API adapts the user's state machine to it.
public interface Applier {
  /// Applies all commands in order and replies to each. An exception halts the node, because
  /// skipping a command would make replicas diverge.
  void apply(Commands commands) throws Exception;

  /// A cursor over the committed commands to apply, without duplicates. Not thread-safe.
  interface Commands {
    /// Moves to the next command.
    ///
    /// @return false if no command is left
    /// @throws IllegalStateException if the previous command has no reply
    boolean next();

    /// This command's index.
    long index();

    /// The term of this command's entry.
    long term();

    /// The timestamp of this command's log entry, in nanoseconds. It is equal on all replicas and
    /// never decreases.
    long timeNanos();

    /// The application level (the version of the user's commands that the group has enabled) as of
    /// the cursor's position.
    int applicationLevel();

    /// The feature level as of the cursor's position.
    int featureLevel();

    /// This command's bytes, read-only.
    ByteBuffer command();

    /// Marks the start or end of decoding a command, so that an exception during that time is
    /// blamed on the user's codec instead of the state machine.
    void setDecoding(boolean decoding);

    /// Names this command, for the message of a halt.
    void setCommandType(CommandType<?, ?> type);

    /// Makes this command the last of the batch.
    void endEarly();

    /// Sets the reply to this command. Must be called exactly once per command.
    void reply(Object reply);

    /// Wakes the watches whose topic is a prefix of the key, once the batch is applied.
    void signal(String key);

    /// The library's bookkeeping (applied position, membership and sessions) that a [Durable] state
    /// machine must store atomically with this batch.
    List<StateRecord> records();
  }

  /// The snapshot operations, or null if they are unsupported and the log is never compacted.
  default @Nullable Snapshots snapshots() {
    return null;
  }

  /// Returns where to store the library's bookkeeping if the state machine persists its own state,
  /// or null if its state is only in memory.
  default @Nullable Durable durable() {
    return null;
  }

  /// Stores the library's bookkeeping (applied position, membership and client sessions) inside a
  /// state machine that persists its own state.
  interface Durable {
    /// Whether the node must accept no entries, because the database lacks space.
    default boolean isOutOfDiskSpace() {
      return false;
    }

    /// Whether the node must apply no batch, because too many writes wait for space.
    default boolean isWriteBacklogFull() {
      return false;
    }

    /// The space that snapshots in this directory must leave free. Thread-safe.
    default long diskBytesToKeepFree(Path directory) {
      return 0;
    }

    /// The values of the database's gauges. Thread-safe.
    default Map<String, Long> databaseMetrics() {
      return Map.of();
    }

    /// Returns why this version of the service must not use the stored state, or null.
    default @Nullable String checkStoredTables() {
      return null;
    }

    /// Returns a mismatch with the stored state that is only reported, or null. Thread-safe.
    default @Nullable String tableProblem() {
      return null;
    }

    /// Describes the stored rows that read back changed, or returns null. Thread-safe.
    default @Nullable String changedRows() {
      return null;
    }

    /// Returns all stored records.
    List<StateRecord> stored() throws Exception;

    /// Stores the changes durably, in a separate transaction.
    void store(List<StateRecord> changes) throws Exception;

    /// Replaces a damaged database by an empty one, just before a restore.
    default void recreate() throws Exception {}

    /// Whether [#reopen] cures the error. Thread-safe.
    default boolean needsReopening(StorageException error) {
      return false;
    }

    /// Whether [#reopen] may also follow a failed read.
    default boolean reopensAfterReadError() {
      return false;
    }

    /// Returns the database to what a restart would find.
    default void reopen() throws Exception {}
  }

  /// Returns the sync operations of a durable state machine, or null if it has none.
  default @Nullable Syncable syncable() {
    return null;
  }

  /// Makes a durable state machine's writes durable on request. Called between batches.
  interface Syncable {
    /// Returns a task that makes all earlier writes durable. It may run on another thread.
    Callable<?> beginSync() throws Exception;

    /// Writes the held batches up to this index, and holds later ones. Returns the bytes that are
    /// still held, or empty if the database cannot hold writes.
    default OptionalLong holdWritesAfter(long storedIndex) throws Exception {
      return OptionalLong.empty();
    }

    /// Forgets the held batches, and stops holding.
    default void discardHeldWrites() {}

    /// Estimates the size of a full snapshot, in bytes.
    long estimatedSnapshotBytes();
  }

  /// Captures and restores the full state of a state machine.
  interface Snapshots {
    /// Captures the current state. Called between batches.
    Captured capture() throws Exception;

    /// Replaces all state; nothing is applied or queried meanwhile.
    void restore(InputStream state) throws Exception;
  }

  /// A point-in-time view of the state machine at one log index, from which a snapshot is written.
  interface Captured extends Closeable {
    /// Whether [#writeTo] may run after, or during, later calls of [Applier#apply].
    default boolean isIsolated() {
      return true;
    }

    /// Serializes the state.
    void writeTo(OutputStream out) throws Exception;

    @Override
    default void close() throws IOException {}
  }

  /// Whether the state machine has a [#canonicalForm]. Thread-safe.
  default boolean isComparable() {
    return false;
  }

  /// Captures the state so that equal states write equal bytes. Called between batches.
  default CanonicalForm canonicalForm() throws Exception {
    throw new UnsupportedOperationException("the state machine has no canonical form");
  }

  /// Returns a view that verifies the database while it is written. Called between batches.
  default Captured scrubbingView() throws Exception {
    return canonicalForm().view();
  }

  /// A view of the state, which is comparable with views of the same version.
  record CanonicalForm(int version, Captured view) {}

  /// Encodes a reply for the session table and for remote clients.
  byte[] encodeReply(Object reply);

  /// Whether a caller in this process must get the reply through its codec, and not as it is.
  default boolean mustCopyReply(Object reply) {
    return false;
  }
}
