package io.bowline.raft.runtime;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Message;
import io.bowline.raft.runtime.request.Proposal;
import java.util.List;

/**
 * The data that accompanies a core input. The core decides what to store without reading the bytes.
 */
sealed interface CoreInputPayload {
  /** The payload of an input that carries no data. */
  CoreInputPayload NOTHING = new Nothing();

  /** Proposals to append, with the ticket of their {@code Propose} input. */
  record Proposed(long ticket, List<? extends Proposal> proposals) implements CoreInputPayload {}

  /** Entries received from a leader. */
  record Received(EntryBatch entries) implements CoreInputPayload {
    /**
     * Returns the last {@code count} entries, which are the ones missing locally. A partial range
     * is copied so that it does not retain the whole message: a follower with a stalled disk
     * receives the same entries repeatedly.
     */
    EntryBatch last(int count) {
      boolean allAreNew = count == entries.count();
      long first = entries.lastIndex() - count + 1;
      return allAreNew ? entries : entries.range(first, entries.lastIndex()).copy();
    }
  }

  /** A snapshot chunk received from a leader. */
  record Chunk(Message.SnapshotChunk chunk) implements CoreInputPayload {}

  record Nothing() implements CoreInputPayload {}
}
