package io.bowline.raft.harness.ledger;

import io.bowline.raft.TimerMap;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.workload.Ledger;
import io.bowline.raft.testkit.workload.LedgerOp;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.OptionalLong;

/// The timers of one [Ledger] replica. Some commands set or cancel their account's timer. A plain
/// array repeats the deadlines, to check that each timer fires exactly once, with the first command
/// at or after its deadline.
final class LedgerTimers {
  private static final long NANOS_PER_AMOUNT = 30_000_000L;

  private final TimerMap<Integer> timers = new TimerMap<>();

  /// Each account's deadline, or 0 if it has no timer.
  private final long[] expected = new long[Ledger.ACCOUNTS];

  /// A hash chain of the firings, with their order and log indexes.
  private long fired;

  private String violation = "";

  void apply(LedgerOp op, long index, long now) {
    for (int account : timers.removeDue(now)) {
      if (expected[account] == 0 || expected[account] > now) {
        violation = "fired twice or early: it was due at " + expected[account] + ", not " + now;
      }
      expected[account] = 0;
      fired = Prng.mix(fired + index * Ledger.ACCOUNTS + account);
    }
    for (long deadline : expected) {
      if (deadline != 0 && deadline <= now) {
        violation = "was due at " + deadline + ", but has not fired at " + now;
      }
    }
    int account = op.account();
    if (account >= Ledger.ACCOUNTS) {
      return;
    } else if (op.amount() == 1) {
      expected[account] = 0;
      timers.remove(account);
    } else if (op.amount() == 2 || (op.amount() % 4 == 0 && expected[account] == 0)) {
      expected[account] = now + op.amount() * NANOS_PER_AMOUNT;
      timers.put(account, expected[account]);
    }
  }

  void checkInvariant() {
    if (!violation.isEmpty()) {
      throw new AssertionError("a timer " + violation);
    }
  }

  OptionalLong nextDeadline() {
    return timers.nextDeadline();
  }

  long stateHash() {
    long hash = fired;
    for (long deadline : expected) {
      hash = hash * 31 + deadline;
    }
    return hash;
  }

  byte[] encode() {
    ByteBuffer bytes = ByteBuffer.allocate((Long.BYTES + Integer.BYTES) * (timers.size() + 1));
    bytes.putLong(fired).putInt(timers.size());
    timers.forEach((account, deadline) -> bytes.putInt(account).putLong(deadline));
    return bytes.array();
  }

  static LedgerTimers read(DataInputStream in) throws IOException {
    LedgerTimers restored = new LedgerTimers();
    restored.fired = in.readLong();
    for (int left = in.readInt(); left > 0; left--) {
      int account = in.readInt();
      restored.expected[account] = in.readLong();
      restored.timers.put(account, restored.expected[account]);
    }
    return restored;
  }
}
