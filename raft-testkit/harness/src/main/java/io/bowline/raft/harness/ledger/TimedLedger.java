package io.bowline.raft.harness.ledger;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.workload.Ledger;
import io.bowline.raft.testkit.workload.LedgerAnswer;
import io.bowline.raft.testkit.workload.LedgerOp;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.OptionalLong;

/// A [Ledger] with timers and a leader task.
public final class TimedLedger extends Ledger {
  private TimedLedger() {}

  /// Returns the service of a randomized run. Half of all seeds add timers and a leader task.
  public static Ledger ofSeed(long seed) {
    return new Prng(seed).split("leader work").nextBoolean() ? new TimedLedger() : new Ledger();
  }

  @Override
  public List<LeaderTask<LedgerOp, LedgerAnswer>> leaderTasks() {
    return List.of(new LedgerTask());
  }

  @Override
  public Replica<LedgerOp, LedgerAnswer> replica() {
    return new TimedMachine();
  }

  /// Adds timers, which change the state hash but no reply. Its snapshots are isolated.
  private static final class TimedMachine extends Machine
      implements TimedStateMachine<LedgerOp, LedgerAnswer> {
    private LedgerTimers timers = new LedgerTimers();

    @Override
    protected void beforeReply(LedgerOp op, CommittedBatch<LedgerOp, LedgerAnswer> batch) {
      timers.apply(op, batch.index(), batch.timeNanos());
    }

    @Override
    public OptionalLong nextDeadline() {
      return timers.nextDeadline();
    }

    @Override
    public LedgerOp tick() {
      return new LedgerOp(0, LEADER_ACCOUNT, 0, 0);
    }

    @Override
    public StateSnapshot snapshot() {
      byte[] encodedTimers = timers.encode();
      StateSnapshot accounts = copyAccounts();
      return StateSnapshot.isolated(out -> {
        out.write(encodedTimers);
        accounts.writeTo(out);
      });
    }

    @Override
    public void restore(InputStream state) throws IOException {
      timers = LedgerTimers.read(new DataInputStream(state));
      super.restore(state);
    }

    @Override
    public long stateHash() {
      return super.stateHash() + timers.stateHash();
    }

    @Override
    public void checkInvariant() {
      timers.checkInvariant();
    }
  }
}
