package io.bowline.raft.runtime;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Message;
import io.bowline.raft.runtime.request.Proposal;
import java.util.List;

/** The bytes that came with an input: the core decides about them and never sees them. */
sealed interface InputPayload {
  /** Most inputs bring none. */
  InputPayload NOTHING = new Nothing();

  /** Payloads that wait for an index, under the ticket of their {@code Propose}. */
  record Proposed(long ticket, List<? extends Proposal> proposals) implements InputPayload {}

  /** Entries of a leader. */
  record Received(EntryBatch entries) implements InputPayload {
    /**
     * Those that are new here. What is here already came with them, and would stay in memory as
     * long as they do: a follower with a stuck disk is sent all of it again and again.
     */
    EntryBatch last(int count) {
      boolean allAreNew = count == entries.count();
      long first = entries.lastIndex() - count + 1;
      return allAreNew ? entries : entries.range(first, entries.lastIndex()).copy();
    }
  }

  /** A part of a leader's snapshot. */
  record Chunk(Message.SnapshotChunk chunk) implements InputPayload {}

  /** No bytes. */
  record Nothing() implements InputPayload {}
}
