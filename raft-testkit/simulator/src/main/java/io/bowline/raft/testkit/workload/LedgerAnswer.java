package io.bowline.raft.testkit.workload;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.engine.Prng;
import java.nio.ByteBuffer;

/// A reply from the [Ledger]: the state of one account.
///
/// @param sum the total added to the account
/// @param chain a hash chain of the applied commands' serials, which reveals duplicated, lost or
///   reordered commands
public record LedgerAnswer(long sum, long chain) {
  public static final LedgerAnswer EMPTY = new LedgerAnswer(0, 0);

  static final Codec<LedgerAnswer> CODEC =
      new Codec<>() {
        @Override
        public byte[] encode(LedgerAnswer answer) {
          return ByteBuffer.allocate(16).putLong(answer.sum()).putLong(answer.chain()).array();
        }

        @Override
        public LedgerAnswer decode(ByteBuffer bytes) {
          return new LedgerAnswer(bytes.getLong(), bytes.getLong());
        }
      };

  public LedgerAnswer after(LedgerOp op) {
    return new LedgerAnswer(sum + op.amount(), chainAfter(chain, op.serial()));
  }

  static long chainAfter(long chain, long serial) {
    return Prng.mix(chain + serial);
  }

  /// Returns an account's hash before the command with this serial number, given its hash after.
  /// [#chainAfter] can be inverted because it is a bijection.
  static long chainBefore(long chain, long serial) {
    return Prng.unmix(chain) - serial;
  }
}
