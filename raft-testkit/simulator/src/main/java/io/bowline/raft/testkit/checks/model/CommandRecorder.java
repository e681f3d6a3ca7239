package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.checks.model.CommandList.Entry;
import io.bowline.raft.testkit.checks.model.CommandList.Read;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Keeps and counts the committed commands of one run, and keeps the place at which the service
/// failed a check. It calls none of the user's code.
///
/// It is a [RunObserver] only so that a test can pass it to a run without an exported method. It
/// receives none of an observer's events.
public final class CommandRecorder implements RunObserver {
  private static final int MAX_COMMANDS = 20_000;
  private static final int MAX_BYTES = 16 << 20;

  /// How many commands of one type were answered with a value, and with a rejection.
  public record Counts(long accepted, long rejected) {
    public Counts plus(Counts other) {
      return new Counts(accepted + other.accepted, rejected + other.rejected);
    }
  }

  private final List<Entry> entries = new ArrayList<>();
  private final Map<String, Counts> counts = new TreeMap<>();
  private long bytes;
  private @Nullable CommandList failed;

  /// Records the batch's current command. Call it only for the first node that applies it, with
  /// bytes that never change.
  public void onCommand(CommittedBatch<?, ?> batch, ByteBuffer command, Object reply) {
    if (reply instanceof Reply typed) {
      Counts one = typed.rejection().isEmpty() ? new Counts(1, 0) : new Counts(0, 1);
      CommandType.nameOf(command)
          .ifPresent(name -> counts.computeIfPresent(name, (_, sum) -> sum.plus(one)));
    }
    bytes += command.remaining();
    if (!isFull()) {
      entries.add(
          new Entry(
              batch.index(), batch.term(), batch.timeNanos(), batch.applicationLevel(), command));
    }
  }

  /// Records that a check has failed for the command at the index, or for a read after it.
  public void onFailure(long index, @Nullable Read<?, ?> read) {
    if (failed == null && !isFull()) {
      failed = new CommandList(entries.stream().filter(e -> e.index() <= index).toList(), read);
    }
  }

  /// Records a state machine's typed commands, so that the counts include those never sent.
  public void onCommandTypes(List<CommandType<?, ?>> types) {
    types.forEach(type -> counts.putIfAbsent(type.name(), new Counts(0, 0)));
  }

  /// Returns the counts of the applied commands, by the name of their type.
  public Map<String, Counts> counts() {
    return counts;
  }

  /// Returns the commands up to the first failure, or null if it had none or too many.
  public @Nullable CommandList untilFailure() {
    return failed;
  }

  private boolean isFull() {
    return entries.size() >= MAX_COMMANDS || bytes > MAX_BYTES;
  }
}
