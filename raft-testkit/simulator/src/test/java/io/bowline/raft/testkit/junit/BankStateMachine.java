package io.bowline.raft.testkit.junit;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.ServiceUnderTest;
import java.util.function.Supplier;

/// A test state machine that transfers money between two accounts. Invariant: the balances sum to
/// zero.
class BankStateMachine implements StateMachine<Long, Long> {
  private long left;
  private long right;

  static ServiceUnderTest<Long, Long, BankStateMachine> withoutInvariant(
      Supplier<BankStateMachine> bank) {
    return ServiceUnderTest.<Long, Long, BankStateMachine>of(bank, Codec.int64(), Codec.int64())
        .asking(random -> random.nextLong(1, 100))
        .querying(_ -> 0L);
  }

  static ServiceUnderTest<Long, Long, BankStateMachine> service(Supplier<BankStateMachine> bank) {
    return withoutInvariant(bank)
        .holding(state -> {
          if (state.left + state.right != 0) {
            throw new AssertionError("nonzero total balance: " + (state.left + state.right));
          }
        });
  }

  @Override
  public void apply(CommittedBatch<Long, Long> batch) {
    while (batch.next()) {
      left -= batch.command();
      right += credit(batch.command());
      batch.reply(right);
    }
  }

  long credit(long amount) {
    return amount;
  }

  @Override
  public Long query(Long query) {
    return left + right;
  }

  /// A faulty bank that credits one unit too much when the amount is a multiple of 10.
  static final class OverCrediting extends BankStateMachine {
    @Override
    long credit(long amount) {
      return amount % 10 == 0 ? amount + 1 : amount;
    }
  }
}
