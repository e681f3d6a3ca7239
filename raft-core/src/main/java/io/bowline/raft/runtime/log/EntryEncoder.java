package io.bowline.raft.runtime.log;

import io.bowline.raft.core.Effect;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.EntryType;
import io.bowline.raft.runtime.request.Proposal;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes a leader's new entries. Each entry is encoded once, and the same bytes are replicated,
 * stored and applied.
 */
public final class EntryEncoder {
  private static final long MOST_BYTES_OF_AN_ARRAY = 256 << 10;

  private EntryEncoder() {}

  /**
   * Encodes proposals. A large batch is split across arrays to avoid humongous allocations in the
   * garbage collector.
   */
  public static EntryBatch encode(List<? extends Proposal> fresh, EntryId first, long time) {
    List<EntryBatch> parts = new ArrayList<>(1);
    int from = 0;
    while (from < fresh.size()) {
      int to = from;
      long bytes = 0;
      while (to < fresh.size()
          && (to == from || bytes + fresh.get(to).payloadBytes() <= MOST_BYTES_OF_AN_ARRAY)) {
        bytes += fresh.get(to).payloadBytes();
        to++;
      }
      EntryId id = new EntryId(first.index() + from, first.term());
      parts.add(encode(fresh.subList(from, to), id, bytes, time));
      from = to;
    }
    return EntryBatch.join(parts);
  }

  private static EntryBatch encode(
      List<? extends Proposal> fresh, EntryId first, long bytes, long time) {
    EntryBatch.Builder builder = EntryBatch.builder(first, fresh.size(), bytes, time);
    for (Proposal proposal : fresh) {
      if (proposal.session == null) {
        builder.add(proposal.type, proposal.takePayload());
      } else {
        builder.add(proposal.type, proposal.session, proposal.takePayload());
      }
    }
    return builder.build();
  }

  /** Encodes a no-op or membership entry. */
  public static EntryBatch encode(Effect.AppendOwn own) {
    byte[] payload = own.membership() == null ? new byte[0] : own.membership().encode();
    EntryType type = own.membership() == null ? EntryType.NO_OP : EntryType.MEMBERSHIP;
    return EntryBatch.builder(own.id(), 1, payload.length, own.replicatedTime())
        .add(type, payload)
        .build();
  }
}
