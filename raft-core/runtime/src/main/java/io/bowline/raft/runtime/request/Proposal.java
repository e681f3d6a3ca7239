package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.SessionHeader;
import org.jspecify.annotations.Nullable;

/// A request to append one entry, with an already encoded payload. Once it is queued, the Raft
/// stage owns the payload.
public abstract non-sealed class Proposal extends PendingRequest {
  public final EntryType type;
  public final @Nullable SessionHeader session;
  private final int payloadBytes;

  private @Nullable Payload payload;

  /// The timings of this proposal, or null if it is not traced. Set before the proposal is queued.
  public @Nullable ProposalTrace trace;

  /// The only term in which the entry may be appended, or 0 for any. Set before it is queued.
  public long requiredTerm;

  /// Whether other proposals may be waiting for this one's date. Set before it is queued.
  public boolean correctsDate;

  /// How much time the proposal had left when [QueueTimeLimit] first saw it. A retry that takes
  /// over the entry of an earlier attempt has that attempt's value. Owned by the Raft stage.
  long timeLeftNanos;

  /// Creates a proposal that takes ownership of the payload. If `replies` is given (for a remote
  /// client), `committed`, `refused` and `unknown` run on the internal thread that decides the
  /// outcome, and must only add to that buffer. Otherwise they run on the callback executor.
  protected Proposal(
      EntryType type,
      @Nullable SessionHeader session,
      Payload payload,
      long deadlineNanos,
      @Nullable ReplyBuffer replies) {
    super(deadlineNanos, replies);
    this.type = type;
    this.session = session;
    this.payload = payload;
    this.payloadBytes = payload.length() + (session == null ? 0 : SessionHeader.BYTES);
  }

  /// The size of the entry's payload, including any session header.
  public final int payloadBytes() {
    return payloadBytes;
  }

  @Override
  public final long heldBytes() {
    return (long) payloadBytes + Frame.HEADER_BYTES;
  }

  /// Returns the payload and drops the reference, so that its buffer can be freed. Called once, by
  /// the Raft stage.
  public final Payload takePayload() {
    Payload taken = payload;
    if (taken == null) {
      throw new IllegalStateException("the proposal's payload has already been taken");
    }
    payload = null;
    return taken;
  }

  /// Reports that the entry was applied at `index`. For a duplicate command, and for a reply that
  /// the caller must not share, `reply` is null and `encoded` is the reply. Otherwise `encoded` is
  /// null without a session.
  protected abstract void committed(long index, @Nullable Object reply, @Nullable Payload encoded);

  /// Reports that this proposal was not applied and never will be.
  protected abstract void refused(Refusal refusal);

  /// Reports that this proposal may or may not be applied.
  protected abstract void unknown(String reason);

  /// Reports that the entry was applied, but that no retry can obtain its reply.
  protected void replyLost(String reason) {
    unknown(reason);
  }

  /// False for a tick, a no-op and a leader task's command.
  public final boolean isFromClient() {
    return requiredTerm == 0 && type != EntryType.NO_OP;
  }
}
