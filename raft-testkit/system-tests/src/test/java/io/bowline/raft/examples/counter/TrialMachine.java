package io.bowline.raft.examples.counter;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A counter state machine that tests can slow down or block. Only the first word of a command's
 * name identifies the counter; the remainder is padding.
 */
final class TrialMachine implements StateMachine<Command, List<Count>> {
  private static final long POLL_NANOS = 1_000_000;
  private static final long OWED_NANOS = 1_000_000;

  private final Map<String, Long> sums = new TreeMap<>();
  private volatile long nanosEach;
  private volatile boolean blocked;
  private final AtomicLong applied = new AtomicLong();
  private long owedNanos;

  /** Returns the number of applied commands. */
  long applied() {
    return applied.get();
  }

  /**
   * Sets the mode: {@code block}, {@code go} (full speed), or a delay per command in nanoseconds.
   */
  void behave(String how) {
    blocked = how.equals("block");
    nanosEach = Character.isDigit(how.charAt(0)) ? Long.parseLong(how) : 0;
  }

  @Override
  public void apply(CommittedBatch<Command, List<Count>> batch) {
    while (batch.next()) {
      Command add = batch.command();
      while (blocked) {
        LockSupport.parkNanos(POLL_NANOS);
      }
      work();
      String name = firstWord(add.name());
      batch.reply(List.of(new Count(name, sums.merge(name, add.number(), Long::sum))));
      applied.incrementAndGet();
    }
  }

  /** Accumulates short delays into one pause, because parking is too coarse for each one alone. */
  private void work() {
    owedNanos += nanosEach;
    while (owedNanos >= OWED_NANOS && nanosEach > 0) {
      long started = System.nanoTime();
      LockSupport.parkNanos(owedNanos);
      owedNanos -= System.nanoTime() - started;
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
