package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.testkit.checks.model.CommandList.Entry;
import io.bowline.raft.testkit.checks.model.CommandList.Read;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the committed commands of one run, and the place at which the service failed a check. It
 * calls none of the user's code.
 *
 * <p>It is a {@link RunObserver} only so that a test can pass it to a run without an exported
 * method. It receives none of an observer's events.
 */
public final class CommandRecorder implements RunObserver {
  private static final int MAX_COMMANDS = 20_000;
  private static final int MAX_BYTES = 16 << 20;

  private final List<Entry> entries = new ArrayList<>();
  private final List<String> codecChanges = new ArrayList<>();
  private long bytes;
  private @Nullable CommandList failed;

  /**
   * Records the batch's current command. Call it only for the first node that applies it, with
   * bytes that never change.
   */
  public void onCommand(CommittedBatch<?, ?> batch, ByteBuffer command) {
    bytes += command.remaining();
    if (!isFull()) {
      entries.add(new Entry(batch.index(), batch.timeNanos(), batch.applicationLevel(), command));
    }
  }

  /** Records that a check has failed for the command at the index, or for a read after it. */
  public void onFailure(long index, @Nullable Read<?, ?> read) {
    if (failed == null && !isFull()) {
      failed = new CommandList(entries.stream().filter(e -> e.index() <= index).toList(), read);
    }
  }

  /** Records the description of a request that its codec has changed. */
  public void onCodecChange(String change) {
    codecChanges.add(change);
  }

  public List<String> codecChanges() {
    return codecChanges;
  }

  /** Returns the commands up to the first failure, or null if it had none or too many. */
  public @Nullable CommandList untilFailure() {
    return failed;
  }

  private boolean isFull() {
    return entries.size() >= MAX_COMMANDS || bytes > MAX_BYTES;
  }
}
