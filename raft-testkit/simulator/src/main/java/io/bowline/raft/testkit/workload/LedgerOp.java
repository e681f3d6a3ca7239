package io.bowline.raft.testkit.workload;

import io.bowline.raft.model.Codec;
import java.nio.ByteBuffer;

/// A command or query of the [Ledger].
///
/// @param serial the request number, counted from 1 across all clients; a retry keeps it
/// @param account the account number
/// @param amount the amount to add
/// @param padding the number of extra bytes, to simulate a larger command
public record LedgerOp(long serial, int account, long amount, int padding) {
  static final Codec<LedgerOp> CODEC =
      new Codec<>() {
        @Override
        public byte[] encode(LedgerOp op) {
          ByteBuffer bytes = ByteBuffer.allocate(20 + op.padding());
          bytes.putLong(op.serial()).putInt(op.account()).putLong(op.amount());
          SerialCodec.fill(bytes.array(), bytes.position(), op.serial());
          return bytes.array();
        }

        @Override
        public LedgerOp decode(ByteBuffer bytes) {
          return new LedgerOp(bytes.getLong(), bytes.getInt(), bytes.getLong(), bytes.remaining());
        }
      };
}
