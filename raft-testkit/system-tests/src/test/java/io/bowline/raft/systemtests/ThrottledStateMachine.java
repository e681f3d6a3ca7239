package io.bowline.raft.systemtests;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// A counter state machine that tests can slow down or block. Only the first word of a command's
/// name identifies the counter; the remainder is padding.
final class ThrottledStateMachine implements StateMachine<Command, List<Count>> {
  private static final long POLL_NANOS = 1_000_000;
  private static final long MIN_PARK_NANOS = 1_000_000;

  private final Map<String, Long> sums = new TreeMap<>();
  private volatile long nanosPerCommand;
  private volatile boolean blocked;
  private final AtomicLong applied = new AtomicLong();
  private long pendingDelayNanos;

  /// Returns the number of applied commands.
  long applied() {
    return applied.get();
  }

  /// Sets the mode: `block`, `go` (full speed), or a delay per command in nanoseconds.
  void setMode(String mode) {
    blocked = mode.equals("block");
    nanosPerCommand = Character.isDigit(mode.charAt(0)) ? Long.parseLong(mode) : 0;
  }

  @Override
  public void apply(CommittedBatch<Command, List<Count>> batch) {
    while (batch.next()) {
      Command add = batch.command();
      while (blocked) {
        LockSupport.parkNanos(POLL_NANOS);
      }
      simulateWork();
      String name = firstWord(add.name());
      batch.reply(List.of(new Count(name, sums.merge(name, add.number(), Long::sum))));
      applied.incrementAndGet();
    }
  }

  /// Delays the current command as configured. Short delays are added up and slept together,
  /// because a thread cannot sleep accurately for such short times.
  private void simulateWork() {
    pendingDelayNanos += nanosPerCommand;
    while (pendingDelayNanos >= MIN_PARK_NANOS && nanosPerCommand > 0) {
      long started = System.nanoTime();
      LockSupport.parkNanos(pendingDelayNanos);
      pendingDelayNanos -= System.nanoTime() - started;
    }
  }

  @Override
  public List<Count> query(Command query) {
    String name = firstWord(query.name());
    return List.of(new Count(name, sums.getOrDefault(name, 0L)));
  }

  private static String firstWord(String name) {
    int blank = name.indexOf(' ');
    return blank < 0 ? name : name.substring(0, blank);
  }
}
