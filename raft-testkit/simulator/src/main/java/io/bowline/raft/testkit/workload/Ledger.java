package io.bowline.raft.testkit.workload;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.ComparableState;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.QueryWorkload;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;

/// The simulator's built-in service. Each account has a sum and a hash chain of its commands, so a
/// duplicated, lost or reordered command changes the next reply.
///
/// It runs in the second group that some seeds put beside the service under test.
public class Ledger implements SyntheticService<LedgerOp, LedgerAnswer> {
  public static final int ACCOUNTS = 8;

  /// The account of ticks and of the leader task. Clients do not use it.
  public static final int LEADER_ACCOUNT = ACCOUNTS;

  /// Maximum size of an encoded command, in bytes.
  public static final int MAX_COMMAND_BYTES = 4_096;

  private static final int MAX_COMMAND_PADDING = 4_000;
  private static final int MAX_SNAPSHOT_PADDING = 600_000;

  /// The workload is divided into phases of this many commands. Some phases generate larger
  /// commands than the others.
  private static final int COMMANDS_PER_PHASE = 64;

  /// Reads an account on a view.
  private static final QueryType<Long, LedgerAnswer> ACCOUNT =
      QueryType.of("account", Codec.int64(), LedgerAnswer.CODEC);

  /// The distance between the sums that watches wait for. It exceeds any command's amount.
  private static final int MILESTONE_STEP = 128;

  /// Waits until an account's sum reaches a milestone. Each milestone is signalled only once, so no
  /// later signal can make up for a lost one. Milestone `m` belongs to account `m % ACCOUNTS`, and
  /// is its step number `m / ACCOUNTS`.
  private static final QueryType<Long, LedgerAnswer> MILESTONE =
      QueryType.of("milestone", Codec.int64(), LedgerAnswer.CODEC)
          .waitingOn(
              milestone -> milestone + "/",
              (milestone, account) -> lastMilestone(milestone % ACCOUNTS, account) >= milestone);

  private static long lastMilestone(long account, LedgerAnswer state) {
    return state.sum() / MILESTONE_STEP * ACCOUNTS + account;
  }

  /// Creates the service. All state is in its replicas.
  public Ledger() {}

  @Override
  public Codec<LedgerOp> commands() {
    return LedgerOp.CODEC;
  }

  @Override
  public Codec<LedgerAnswer> replies() {
    return LedgerAnswer.CODEC;
  }

  @Override
  public Replica<LedgerOp, LedgerAnswer> replica() {
    return new Machine();
  }

  @Override
  public LedgerOp command(RandomGenerator random, long serial) {
    boolean manyAreLarge =
        // Generate large commands during one eighth of the workload, so that replication reaches
        // its in-flight limit and log files fill up.
        serial / COMMANDS_PER_PHASE % 8 == 4;
    int padding = manyAreLarge || random.nextInt(8) == 0 ? random.nextInt(MAX_COMMAND_PADDING) : 0;
    return new LedgerOp(serial, account(random), 1 + random.nextInt(100), padding);
  }

  @Override
  public LedgerOp query(RandomGenerator random) {
    return new LedgerOp(0, account(random), 0, 0);
  }

  /// Picks the account for a request. Half of all requests go to account 0, to create contention.
  private static int account(RandomGenerator random) {
    return random.nextBoolean() ? 0 : random.nextInt(ACCOUNTS);
  }

  @Override
  public List<QueryWorkload<?, ?>> typedQueries() {
    return List.of(
        new QueryWorkload<>(ACCOUNT, random -> (long) account(random), null),
        new QueryWorkload<>(
            MILESTONE,
            random -> (long) account(random),
            (milestone, account) -> lastMilestone(milestone % ACCOUNTS, account) + ACCOUNTS));
  }

  @Override
  public Model<?, Request<LedgerOp>, LedgerAnswer> model() {
    return new LedgerModel();
  }

  /// The state machine of one node process.
  protected static class Machine
      implements Replica<LedgerOp, LedgerAnswer>,
          QueryableStateMachine<LedgerOp, LedgerAnswer>,
          Snapshottable,
          ComparableState {
    private final LedgerAnswer[] accounts = new LedgerAnswer[ACCOUNTS + 1];
    private long stateHash;

    protected Machine() {
      Arrays.fill(accounts, LedgerAnswer.EMPTY);
    }

    @Override
    public void apply(CommittedBatch<LedgerOp, LedgerAnswer> batch) {
      while (batch.next()) {
        LedgerOp op = batch.command();
        LedgerAnswer before = accounts[op.account()];
        LedgerAnswer after = before.after(op);
        accounts[op.account()] = after;
        stateHash += accountHash(op.account(), after) - accountHash(op.account(), before);
        beforeReply(op, batch);
        long milestone = lastMilestone(op.account(), after);
        if (milestone > lastMilestone(op.account(), before)) {
          batch.signal(milestone + "/");
        }
        batch.reply(after);
      }
    }

    protected void beforeReply(LedgerOp op, CommittedBatch<LedgerOp, LedgerAnswer> batch) {}

    private static long accountHash(int account, LedgerAnswer answer) {
      return Prng.mix(Prng.mix(answer.sum() + account) + answer.chain());
    }

    /// Reads the live state, so that a run fails if the node writes it after a later command.
    @Override
    public StateSnapshot snapshot() {
      return out -> write(accounts, out);
    }

    protected final StateSnapshot copyAccounts() {
      LedgerAnswer[] copy = accounts.clone();
      return out -> write(copy, out);
    }

    private static void write(LedgerAnswer[] accounts, OutputStream out) throws IOException {
      for (LedgerAnswer account : accounts) {
        out.write(LedgerAnswer.CODEC.encode(account));
      }
      out.write(snapshotPadding(accounts[0]));
    }

    @Override
    public StateSnapshot canonicalForm() {
      return snapshot();
    }

    @Override
    public int canonicalVersion() {
      return 1;
    }

    @Override
    public void restore(InputStream state) throws IOException {
      stateHash = 0;
      for (int i = 0; i < accounts.length; i++) {
        accounts[i] = LedgerAnswer.CODEC.decode(ByteBuffer.wrap(state.readNBytes(16)));
        stateHash += accountHash(i, accounts[i]) - accountHash(i, LedgerAnswer.EMPTY);
      }
      if (!Arrays.equals(state.readAllBytes(), snapshotPadding(accounts[0]))) {
        throw new IllegalStateException(
            "the restored snapshot's padding differs from what was written");
      }
    }

    /// Returns filler bytes for a snapshot. About one snapshot in eight gets some, so that not all
    /// snapshots fit into a single chunk.
    private static byte[] snapshotPadding(LedgerAnswer account) {
      long drawn = Prng.mix(account.chain());
      byte[] snapshotPadding =
          new byte[drawn % 8 == 0 ? (int) ((drawn >>> 33) % MAX_SNAPSHOT_PADDING) : 0];
      Arrays.fill(snapshotPadding, (byte) (drawn >>> 8));
      return snapshotPadding;
    }

    @Override
    public LedgerAnswer query(LedgerOp op) {
      return accounts[op.account()];
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(
          ACCOUNT.handledOnView(
              () -> new View(List.of(accounts)),
              (view, account, _) -> view.accounts().get(account.intValue())),
          MILESTONE.handledBy(milestone -> accounts[(int) (milestone % ACCOUNTS)]));
    }

    private record View(List<LedgerAnswer> accounts) implements AutoCloseable {
      @Override
      public void close() {}
    }

    @Override
    public long stateHash() {
      return stateHash;
    }
  }
}
