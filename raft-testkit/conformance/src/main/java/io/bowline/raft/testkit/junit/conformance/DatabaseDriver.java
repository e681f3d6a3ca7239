package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.SyncableState;
import io.bowline.raft.model.StateRecord;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.function.IntConsumer;

/// Makes a node's calls on one database, with records of its own. The *position* is the number of
/// sample commands that the state contains. The records depend on the position alone, so they can
/// be checked after any crash.
final class DatabaseDriver<C, R, M extends StateMachine<C, R> & DurableState>
    implements AutoCloseable {
  /// The stored position from the start of a restore until the transaction that confirms it.
  static final int INCOMPLETE = -1;

  /// The step of a batch at which `records()` is called. Other steps are command numbers.
  static final int RECORDS_REQUESTED = -2;

  /// The step of a batch at which its last record is read.
  static final int LAST_RECORD_READ = -3;

  private static final byte[] POSITION_KEY = {0};

  /// Each command's record is deleted this many commands later, like a session's reply.
  private static final int KEPT_RECORDS = 3;

  private static final long COMMAND_INTERVAL_NANOS = 1_000_000_000;

  /// An action at the end of a truncated stream.
  interface Interruption {
    void run() throws IOException;
  }

  private final DurableStateConformance<C, R, M> kit;
  private final List<C> commands;
  private final M state;

  /// Exists during a restore, like the node's marker file.
  private final Path marker;

  private final Map<Integer, R> replies = new TreeMap<>();
  private int position;

  /// Whether the next batch must store the records of a restored snapshot.
  private boolean unconfirmed;

  DatabaseDriver(DurableStateConformance<C, R, M> kit, Path directory) throws Exception {
    this.kit = kit;
    this.commands = kit.commands();
    this.marker = directory.resolve("restoring");
    this.state = kit.open(Files.createDirectories(directory.resolve("database")));
  }

  /// Returns the position after a third of the commands.
  static int early(int end) {
    return end / 3;
  }

  /// Returns the position of the reference snapshot.
  static int late(int end) {
    return 2 * end / 3;
  }

  M state() {
    return state;
  }

  int position() {
    return position;
  }

  int end() {
    return commands.size();
  }

  long fingerprint() throws Exception {
    return kit.fingerprint(state);
  }

  /// Returns the replies that this driver received, by command number.
  Map<Integer, R> replies() {
    return replies;
  }

  boolean isRestoring() {
    return Files.exists(marker);
  }

  boolean isUnconfirmed() {
    return unconfirmed;
  }

  /// Continues from the position in the stored records, as a starting node does.
  int resume() throws Exception {
    for (StateRecord record : state.stored()) {
      byte[] value = record.value();
      if (Arrays.equals(record.key(), POSITION_KEY) && value != null) {
        position = ByteBuffer.wrap(value).getInt();
      }
    }
    return position;
  }

  void applyUntil(int target, int batchSize) throws Exception {
    while (position < target) {
      applyBatch(Math.min(target, position + batchSize));
    }
  }

  void applyBatch(int target) throws Exception {
    applyBatch(target, _ -> {});
  }

  void applyBatch(int target, IntConsumer beforeStep) throws Exception {
    Batch batch = new Batch(target, beforeStep);
    state.apply(batch);
    assertTrue(batch.recordsRequested, "apply must store batch.records(), even without commands");
    position = target;
    unconfirmed = false;
  }

  /// Restores a snapshot of the given position. The next batch confirms the restore.
  void restore(InputStream snapshot, int at) throws Exception {
    Files.write(marker, new byte[0]);
    markIncomplete();
    state.restore(snapshot);
    markIncomplete();
    Files.delete(marker);
    position = at;
    unconfirmed = true;
  }

  /// Confirms a restore without a batch, as a node does for a [SyncableState].
  void syncAndConfirm() throws Exception {
    ((SyncableState) state).beginSync().call();
    state.store(recordsAt(position));
    unconfirmed = false;
  }

  void markIncomplete() throws Exception {
    List<StateRecord> changes = new ArrayList<>();
    state.stored().forEach(record -> changes.add(StateRecord.delete(record.key())));
    changes.addAll(recordsAt(INCOMPLETE));
    state.store(changes);
  }

  static List<StateRecord> recordsAt(int position) {
    List<StateRecord> records = new ArrayList<>();
    for (int command = Math.max(0, position - KEPT_RECORDS); command < position; command++) {
      records.add(recordOf(command));
    }
    records.add(positionRecord(position));
    return records;
  }

  /// Returns whether the state can hold writes. Like a node, this tolerates an older proxy.
  static boolean tryHold(SyncableState state, long storedIndex) throws Exception {
    try {
      OptionalLong heldBytes = state.holdWritesAfter(storedIndex);
      return heldBytes != null && heldBytes.isPresent();
    } catch (UnsupportedOperationException _) {
      return false;
    }
  }

  private static StateRecord positionRecord(int position) {
    return StateRecord.put(
        POSITION_KEY, ByteBuffer.allocate(Integer.BYTES).putInt(position).array());
  }

  /// The keys have the greatest allowed length, and are not valid text.
  private static byte[] keyOf(int command) {
    return ByteBuffer.allocate(32).putInt(~command).array();
  }

  private static StateRecord recordOf(int command) {
    byte[] key = keyOf(command);
    return StateRecord.put(key, Arrays.copyOf(key, 1 + command % 7 * 100));
  }

  /// Writes the view on another thread, as a node does.
  static byte[] bytesOf(StateSnapshot view) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    var writing =
        new FutureTask<>(() -> {
          view.writeTo(out);
          return out.toByteArray();
        });
    new Thread(writing, "conformance-snapshot").start();
    return writing.get();
  }

  /// Returns the first bytes of a snapshot, and runs the interruption when more are read.
  static InputStream interrupted(byte[] snapshot, int length, Interruption interruption) {
    return new SequenceInputStream(
        new ByteArrayInputStream(snapshot, 0, length),
        new InputStream() {
          @Override
          public int read() throws IOException {
            interruption.run();
            return -1;
          }

          @Override
          public int read(byte[] into, int offset, int count) throws IOException {
            return read();
          }
        });
  }

  @Override
  public void close() throws IOException {
    try {
      if (state instanceof AutoCloseable closeable) {
        closeable.close();
      }
    } catch (Exception e) {
      throw new IOException("the state machine failed to close", e);
    }
  }

  private final class Batch implements CommittedBatch<C, R> {
    private final int target;
    private final IntConsumer beforeStep;
    private int current = position - 1;
    private boolean recordsRequested;

    Batch(int target, IntConsumer beforeStep) {
      this.target = target;
      this.beforeStep = beforeStep;
    }

    @Override
    public boolean next() {
      if (++current >= target) {
        return false;
      }
      beforeStep.accept(current);
      return true;
    }

    /// A command's index is the position after it. The log ends with an entry that is no command.
    @Override
    public long index() {
      return current >= target && target < end() ? target : current + 1L;
    }

    @Override
    public long timeNanos() {
      return (current + 1L) * COMMAND_INTERVAL_NANOS;
    }

    @Override
    public C command() {
      return commands.get(current);
    }

    @Override
    public void reply(R reply) {
      replies.put(current, reply);
    }

    @Override
    public List<StateRecord> records() {
      assertTrue(current >= target, "call records() after next() has returned false");
      beforeStep.accept(RECORDS_REQUESTED);
      recordsRequested = true;
      List<StateRecord> changes = new ArrayList<>(unconfirmed ? recordsAt(position) : List.of());
      for (int command = position; command < target; command++) {
        changes.add(recordOf(command));
        changes.add(StateRecord.delete(keyOf(command - KEPT_RECORDS)));
      }
      changes.add(positionRecord(target));
      return new AbstractList<>() {
        @Override
        public StateRecord get(int index) {
          if (index == changes.size() - 1) {
            beforeStep.accept(LAST_RECORD_READ);
          }
          return changes.get(index);
        }

        @Override
        public int size() {
          return changes.size();
        }
      };
    }
  }
}
