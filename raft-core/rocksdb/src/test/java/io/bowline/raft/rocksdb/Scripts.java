package io.bowline.raft.rocksdb;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.model.StateRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.IntToLongFunction;

/// Drives a state machine without a node. Each command is a function of its transaction.
final class Scripts {
  interface Script {
    void run(RocksTransaction tx) throws Exception;
  }

  static final RocksApplication<Script, Boolean> APPLICATION =
      (script, tx) -> {
        script.run(tx);
        return true;
      };

  private Scripts() {}

  static RocksStateMachine<Script, Boolean> open(Path directory) throws IOException {
    return RocksStateMachine.open(directory, APPLICATION, 4 << 20);
  }

  /// Applies one batch, whose only record holds its size.
  static void apply(RocksStateMachine<Script, Boolean> state, Script... scripts) throws Exception {
    state.apply(
        new CommittedBatch<>() {
          private int position = -1;

          @Override
          public boolean next() {
            return ++position < scripts.length;
          }

          @Override
          public long index() {
            return position + 1L;
          }

          @Override
          public long timeNanos() {
            return 100L * index();
          }

          @Override
          public Script command() {
            return scripts[position];
          }

          @Override
          public void reply(Boolean reply) {}

          @Override
          public List<StateRecord> records() {
            return List.of(StateRecord.put(new byte[] {0}, new byte[] {(byte) scripts.length}));
          }
        });
  }

  /// Applies a batch of one command that ends at this index, which its only record holds.
  static void applyAt(RocksStateMachine<Script, Boolean> state, long index, Script script)
      throws Exception {
    state.apply(
        new CommittedBatch<>() {
          private int calls;

          @Override
          public boolean next() {
            return ++calls == 1;
          }

          @Override
          public long index() {
            return index;
          }

          @Override
          public long timeNanos() {
            return 100 * index;
          }

          @Override
          public Script command() {
            return script;
          }

          @Override
          public void reply(Boolean reply) {}

          @Override
          public List<StateRecord> records() {
            return List.of(StateRecord.put(new byte[] {0}, Codec.int64().encode(index)));
          }
        });
  }

  /// Returns the index of the last batch of [#applyAt] that the database has, or 0.
  static long storedIndex(RocksStateMachine<?, ?> state) {
    List<StateRecord> records = state.stored();
    return records.isEmpty()
        ? 0
        : Codec.int64().decode(ByteBuffer.wrap(records.getFirst().value()));
  }

  /// Applies one batch of typed commands, collects its signals, and returns its replies.
  static List<Reply> applyTyped(
      RocksStateMachine<Command, Reply> state,
      long time,
      List<Command> commands,
      List<String> signals)
      throws Exception {
    return applyTyped(state, time, 1, commands, signals);
  }

  static List<Reply> applyTyped(
      RocksStateMachine<Command, Reply> state,
      long time,
      int level,
      List<Command> commands,
      List<String> signals)
      throws Exception {
    return applyTyped(state, _ -> time, level, commands, signals);
  }

  /// Gives each command its own time, by its position in the batch.
  static List<Reply> applyTyped(
      RocksStateMachine<Command, Reply> state,
      IntToLongFunction times,
      int level,
      List<Command> commands,
      List<String> signals)
      throws Exception {
    List<Reply> replies = new ArrayList<>();
    state.apply(
        new CommittedBatch<>() {
          @Override
          public int applicationLevel() {
            return level;
          }

          @Override
          public boolean next() {
            return replies.size() < commands.size();
          }

          @Override
          public long index() {
            return replies.size() + 1L;
          }

          @Override
          public long timeNanos() {
            return times.applyAsLong(replies.size());
          }

          @Override
          public Command command() {
            return commands.get(replies.size());
          }

          @Override
          public void reply(Reply reply) {
            replies.add(reply);
          }

          @Override
          public void signal(String key) {
            signals.add(key);
          }
        });
    return replies;
  }

  /// Applies one typed command in a group at the given feature level.
  static Reply applyAtFeatureLevel(
      RocksStateMachine<Command, Reply> state, int level, Command command) throws Exception {
    List<Reply> replies = new ArrayList<>();
    state.apply(
        new CommittedBatch<>() {
          @Override
          public boolean next() {
            return replies.isEmpty();
          }

          @Override
          public long index() {
            return 1;
          }

          @Override
          public long timeNanos() {
            return 0;
          }

          @Override
          public int featureLevel() {
            return level;
          }

          @Override
          public Command command() {
            return command;
          }

          @Override
          public void reply(Reply reply) {
            replies.add(reply);
          }
        });
    return replies.getFirst();
  }

  @SuppressWarnings("unchecked") // Imitates a language without checked exceptions.
  static <E extends Throwable> void throwUndeclared(Throwable thrown) throws E {
    throw (E) thrown;
  }

  /// Returns the lines that the action logs on this thread.
  static List<String> logOf(Callable<?> action) throws Exception {
    List<String> lines = new ArrayList<>();
    var before = GuardedLogger.divert((level, text) -> lines.add(level + " " + text.get()));
    try {
      action.call();
    } finally {
      GuardedLogger.divert(before);
    }
    return lines;
  }

  static byte[] snapshot(RocksStateMachine<?, ?> state) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (StateSnapshot snapshot = state.snapshot()) {
      snapshot.writeTo(out);
    }
    return out.toByteArray();
  }
}
