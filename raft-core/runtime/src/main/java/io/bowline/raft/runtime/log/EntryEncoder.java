package io.bowline.raft.runtime.log;

import io.bowline.raft.core.Effect;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.runtime.request.Proposal;
import java.util.ArrayList;
import java.util.List;

/// Encodes a leader's new entries. Each entry is encoded once, and the same bytes are replicated,
/// stored and applied.
public final class EntryEncoder {
  private static final long MAX_ARRAY_BYTES = 256 << 10;

  private EntryEncoder() {}

  /// Encodes proposals. A large batch is split across arrays to avoid humongous allocations in the
  /// garbage collector.
  public static EntryBatch encode(List<? extends Proposal> proposals, EntryId first, long time) {
    List<EntryBatch> parts = new ArrayList<>(1);
    int from = 0;
    while (from < proposals.size()) {
      int to = from;
      long bytes = 0;
      while (to < proposals.size()
          && (to == from || bytes + proposals.get(to).payloadBytes() <= MAX_ARRAY_BYTES)) {
        bytes += proposals.get(to).payloadBytes();
        to++;
      }
      EntryId id = new EntryId(first.index() + from, first.term());
      parts.add(encode(proposals.subList(from, to), id, bytes, time));
      from = to;
    }
    return EntryBatch.join(parts);
  }

  private static EntryBatch encode(
      List<? extends Proposal> proposals, EntryId first, long bytes, long time) {
    EntryBatch.Builder builder = EntryBatch.builder(first, proposals.size(), bytes, time);
    for (Proposal proposal : proposals) {
      if (proposal.session == null) {
        builder.add(proposal.type, proposal.takePayload());
      } else {
        builder.add(proposal.type, proposal.session, proposal.takePayload());
      }
    }
    return builder.build();
  }

  /// Encodes a no-op or membership entry.
  public static EntryBatch encode(Effect.AppendOwn append) {
    byte[] payload = append.membership() == null ? new byte[0] : append.membership().encode();
    EntryType type = append.membership() == null ? EntryType.NO_OP : EntryType.MEMBERSHIP;
    return EntryBatch.builder(append.id(), 1, payload.length, append.replicatedTime())
        .add(type, payload)
        .build();
  }
}
