package io.bowline.raft.runtime;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.request.Proposal;
import java.util.List;

/// The proposals, log entries or snapshot chunk that belong to an input of the Raft core. They are
/// kept outside the input, because the core decides what to store without reading the bytes.
sealed interface CoreInputPayload {
  /// The payload of an input that carries no data.
  CoreInputPayload NOTHING = new Nothing();

  /// Proposals to append. `ticket` is the request ID of the `Propose` input that announces them to
  /// the Raft core.
  record Proposed(long ticket, List<? extends Proposal> proposals) implements CoreInputPayload {}

  /// Entries received from a leader.
  record Received(EntryBatch entries) implements CoreInputPayload {
    /// Returns the last `count` entries, which are the ones missing from the local log. If they are
    /// only part of the message, they are copied so that the message can be garbage collected.
    /// Otherwise a follower with a stalled disk would retain many overlapping retransmissions.
    EntryBatch last(int count) {
      boolean allAreNew = count == entries.count();
      long first = entries.lastIndex() - count + 1;
      return allAreNew ? entries : entries.range(first, entries.lastIndex()).copy();
    }
  }

  /// A snapshot chunk received from a leader.
  record Chunk(Message.SnapshotChunk chunk) implements CoreInputPayload {}

  record Nothing() implements CoreInputPayload {}
}
