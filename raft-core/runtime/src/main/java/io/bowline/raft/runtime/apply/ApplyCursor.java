package io.bowline.raft.runtime.apply;

import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.model.internal.LimitNames;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.runtime.compare.ReplyHashes;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.request.WatchRegistry;
import io.bowline.raft.runtime.session.SessionHeaderView;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.state.Applier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Presents a batch of committed entries to the state machine as a sequence of commands.
///
/// The cursor applies membership and session entries itself, and skips duplicate commands and those
/// that their session rejects (protocol.md rule 13).
///
/// Owned by the apply stage. Each cursor is used for one batch.
final class ApplyCursor implements Applier.Commands {
  /// A call that breaks the batch's contract. The halt reason keeps its message.
  private static final class BatchMisuseException extends IllegalStateException
      implements ExceptionRedactor.SafeMessage {
    private static final long serialVersionUID = 1L;

    BatchMisuseException(String message) {
      super(message);
    }
  }

  private final EntryBatch.Cursor entries;
  private final long firstIndex;
  private final @Nullable Proposal @Nullable [] proposals;
  private final SessionTable sessions;
  private final Applier applier;
  private final CompletionBatch outcomes;
  private final @Nullable Function<EntryBatch, List<StateRecord>> stored;

  private final ReplyHashes hashes;

  // Results, held until the whole batch is applied. The arrays are indexed by position in the
  // batch.
  private final @Nullable Object[] replies;
  private final @Nullable Payload[] encodedReplies;
  private final List<Runnable> deferredCompletions = new ArrayList<>(0);

  private @Nullable WatchRegistry watches;
  private boolean awaitsReply;
  private boolean exhausted;
  private boolean decoding;
  private @Nullable CommandType<?, ?> commandType;

  /// Shrinks if the state machine ends the batch early.
  private EntryBatch batch;

  private boolean endsEarly;

  /// Whether the current command belongs to a session, in which case [#header] describes it.
  private boolean hasSession;

  private final SessionHeaderView header = new SessionHeaderView();
  private long commands;
  private int duplicates;
  private int expired;
  private int overBounds;
  private @Nullable Throwable encodingFailure;
  private @Nullable List<StateRecord> records;

  /// Creates a cursor over one batch. `stored` is null unless the state machine persists its own
  /// state.
  ApplyCursor(
      EntryBatch batch,
      @Nullable Proposal @Nullable [] proposals,
      SessionTable sessions,
      Applier applier,
      CompletionBatch outcomes,
      ReplyHashes hashes,
      @Nullable Function<EntryBatch, List<StateRecord>> stored) {
    this.batch = batch;
    this.hashes = hashes;
    this.stored = stored;
    this.entries = batch.cursor();
    this.firstIndex = batch.firstIndex();
    this.proposals = proposals;
    this.sessions = sessions;
    this.applier = applier;
    this.outcomes = outcomes;
    int resultCount = proposals == null ? 0 : proposals.length;
    this.replies = new Object[resultCount];
    this.encodedReplies = new Payload[resultCount];
  }

  @Override
  public boolean next() {
    requireReplied();
    while (!endsEarly && entries.next()) {
      EntryType type = entries.type();
      if (type == EntryType.COMMAND) {
        return beginCommand(false);
      }
      if (type == EntryType.SESSION_COMMAND) {
        header.read(entries);
        if (isFresh(header)) {
          return beginCommand(true);
        }
      } else {
        applyInternalEntry(type);
      }
    }
    exhausted = true;
    return false;
  }

  private boolean beginCommand(boolean inSession) {
    hasSession = inSession;
    commandType = null;
    decoding = false;
    awaitsReply = true;
    commands++;
    return true;
  }

  private void requireReplied() {
    if (awaitsReply) {
      throw new BatchMisuseException(
          "the command at index "
              + index()
              + " got no reply: call reply() exactly once per command");
    }
  }

  /// Applies an entry that is not a user command: group settings, or opening or closing a session.
  private void applyInternalEntry(EntryType type) {
    long index = entries.index();
    Proposal proposal = currentProposal();
    Refusal refusal = null;
    long answer = index;
    switch (type) {
      case EntryType.MEMBERSHIP ->
          sessions.settings(Membership.decode(entries.payload()).settings());
      case EntryType.SESSION_OPEN -> {
        SessionOpening opening = SessionOpening.decode(entries.payload());
        refusal = sessions.open(index, opening, entries.time());
        answer = refusal == null ? sessions.sessionIdOf(opening.key()) : index;
      }
      case EntryType.SESSION_CLOSE ->
          sessions.close(SessionHeader.decode(entries.payload()), entries.time());
      case EntryType.NO_OP, EntryType.COMMAND, EntryType.SESSION_COMMAND -> {}
    }
    Refusal why = refusal;
    long at = answer;
    if (proposal != null && why != null) {
      deferredCompletions.add(() -> outcomes.refused(proposal, why));
    } else if (proposal != null) {
      deferredCompletions.add(() -> outcomes.committed(proposal, at, null, Payload.EMPTY));
    }
  }

  /// Checks the command against its client session, and returns whether it must be applied. If not,
  /// the proposer will receive the cached reply (for a duplicate) or a refusal.
  private boolean isFresh(SessionHeaderView sessionHeader) {
    SessionTable.Verdict verdict = sessions.lookup(sessionHeader, entries.time());
    if (verdict == SessionTable.Verdict.Plain.FRESH) {
      return true;
    }
    count(verdict);
    Proposal proposal = currentProposal();
    if (proposal == null) {
      return false;
    }
    switch (verdict) {
      case SessionTable.Verdict.Duplicate before ->
          deferredCompletions.add(() -> completeDuplicate(proposal, before));
      case SessionTable.Verdict.OverBytes over -> {
        Refusal refusal =
            new Refusal.Overloaded(LimitNames.MAX_REPLY_BYTES, over.allowed(), over.kept());
        deferredCompletions.add(() -> outcomes.refused(proposal, refusal));
      }
      case SessionTable.Verdict.Plain.BEYOND_WINDOW -> {
        long ahead = sessionHeader.sequence() - sessionHeader.lowestWanted();
        Refusal refusal =
            new Refusal.Overloaded(
                LimitNames.MAX_REPLIES_PER_SESSION, sessions.maxReplies(), ahead);
        deferredCompletions.add(() -> outcomes.refused(proposal, refusal));
      }
      case SessionTable.Verdict.Plain.FORGOTTEN -> {
        // The session still exists, and SessionExpired would make the client abandon it.
        Refusal refusal =
            new Refusal.Invalid(
                "the client has already acknowledged or abandoned command "
                    + sessionHeader.sequence()
                    + " of session "
                    + sessionHeader.session());
        deferredCompletions.add(() -> outcomes.refused(proposal, refusal));
      }
      case SessionTable.Verdict.Plain.EXPIRED -> { // an earlier attempt may have been applied
        Refusal refusal = new Refusal.SessionExpired(sessionHeader.session());
        deferredCompletions.add(() -> outcomes.refused(proposal, refusal));
      }
      case SessionTable.Verdict.Plain.FRESH -> {} // returned above
    }
    return false;
  }

  private void count(SessionTable.Verdict verdict) {
    switch (verdict) {
      case SessionTable.Verdict.Duplicate _ -> duplicates++;
      case SessionTable.Verdict.OverBytes _ -> overBounds++;
      case SessionTable.Verdict.Plain.BEYOND_WINDOW -> overBounds++;
      case SessionTable.Verdict.Plain.EXPIRED, SessionTable.Verdict.Plain.FORGOTTEN -> expired++;
      case SessionTable.Verdict.Plain.FRESH -> {}
    }
  }

  private void completeDuplicate(Proposal proposal, SessionTable.Verdict.Duplicate before) {
    if (SessionTable.isUnencodable(before.reply())) {
      completeWithoutReply(proposal, before.index());
    } else {
      outcomes.committed(proposal, before.index(), null, before.reply());
    }
  }

  private void completeWithoutReply(Proposal proposal, long index) {
    outcomes.replyLost(
        proposal,
        "the command was applied at index " + index + ", but the codec failed to encode its reply");
  }

  private @Nullable Proposal currentProposal() {
    return proposals == null ? null : proposals[(int) (entries.index() - firstIndex)];
  }

  @Override
  public long index() {
    return entries.index();
  }

  @Override
  public long term() {
    return entries.term();
  }

  @Override
  public long timeNanos() {
    return entries.time();
  }

  @Override
  public int featureLevel() {
    return sessions.settings().featureLevel();
  }

  @Override
  public int applicationLevel() {
    return sessions.settings().applicationLevel();
  }

  @Override
  public ByteBuffer command() {
    if (!awaitsReply) {
      throw new BatchMisuseException("command() is valid only between next() and reply()");
    }
    ByteBuffer payload = entries.payload();
    return hasSession ? payload.position(SessionHeader.BYTES).slice() : payload;
  }

  @Override
  public void setDecoding(boolean now) {
    decoding = now;
  }

  @Override
  public void setCommandType(CommandType<?, ?> type) {
    commandType = type;
  }

  @Override
  public void endEarly() {
    if (commands > 0 && !exhausted) {
      endsEarly = true;
      batch = batch.range(firstIndex, entries.index());
    }
  }

  /// The type of the latest command, or null if it is a plain one.
  @Nullable CommandType<?, ?> commandType() {
    return commandType;
  }

  /// The entries that this cursor covers.
  EntryBatch batch() {
    return batch;
  }

  /// Describes the entry at [#failedAt], with the name of its command if it has one.
  String describeFailedEntry() {
    return "the entry at index "
        + failedAt()
        + (awaitsReply && commandType != null ? " (" + commandType + ")" : "");
  }

  @Override
  public void reply(Object reply) {
    if (!awaitsReply) {
      throw new BatchMisuseException(
          commands == 0
              ? "reply() was called without a command: call next() first"
              : "the state machine gave a second reply to the command at index "
                  + index()
                  + ": call reply() exactly once per command");
    }
    awaitsReply = false;
    decoding = false;
    Payload encoded = null;
    if (hasSession) {
      encoded = encode(reply);
      hashReply(encoded, sessions.record(header, entries.index(), encoded));
    } else if (hashes.isSampled(entries.time())) {
      hashSampledReply(reply);
    }
    if (proposals != null) {
      int at = (int) (entries.index() - firstIndex);
      // The next command may already change a mutable reply, so it is encoded now.
      boolean isCopied = isLocalCaller(proposals[at]) && applier.mustCopyReply(reply);
      replies[at] = isCopied ? null : reply;
      encodedReplies[at] = isCopied && encoded == null ? encode(reply) : encoded;
    }
  }

  private static boolean isLocalCaller(@Nullable Proposal proposal) {
    return proposal != null && proposal.replyBuffer == null && !proposal.isInternal;
  }

  private void hashSampledReply(Object reply) {
    Throwable earlierFailure = encodingFailure;
    Payload encoded = encode(reply);
    encodingFailure = earlierFailure; // no caller needs these bytes, so a failure is no news
    hashReply(encoded, encoded.hashCode());
  }

  private void hashReply(Payload encoded, long hash) {
    if (SessionTable.isUnencodable(encoded)) {
      hashes.skip(); // the codec may have failed only on this replica
    } else {
      hashes.add(entries.index(), entries.time(), hash);
    }
  }

  /// Encodes the reply. A codec failure affects only the proposer, because the command is already
  /// applied.
  private Payload encode(Object reply) {
    try {
      return Payload.of(applier.encodeReply(reply));
    } catch (Throwable e) {
      if (e instanceof Error error && UserCodeGuard.isFatal(error)) {
        throw error;
      }
      encodingFailure = e;
      return SessionTable.UNENCODABLE;
    }
  }

  void sendSignalsTo(WatchRegistry registry) {
    watches = registry;
  }

  @Override
  public void signal(String key) {
    if (watches != null) {
      watches.signal(key);
    }
  }

  @Override
  public List<StateRecord> records() {
    requireReplied();
    if (!exhausted) {
      throw new BatchMisuseException("call records() only after next() has returned false");
    }
    if (records == null) {
      records = stored == null ? List.of() : stored.apply(batch);
    }
    return records;
  }

  /// Reports each command's outcome to its proposer. This waits until the whole batch is applied,
  /// so that no command is reported as committed if the state machine fails partway.
  void completeProposals() {
    for (int at = 0; at < replies.length; at++) {
      Proposal proposal = proposals == null ? null : proposals[at];
      Object reply = replies[at];
      if (proposal == null || (reply == null && encodedReplies[at] == null)) {
        continue;
      }
      boolean needsBytes = proposal.replyBuffer != null || reply == null;
      if (needsBytes && SessionTable.isUnencodable(encodedReplies[at])) {
        completeWithoutReply(proposal, firstIndex + at);
      } else {
        outcomes.committed(proposal, firstIndex + at, reply, encodedReplies[at]);
      }
    }
    deferredCompletions.forEach(Runnable::run);
  }

  /// Checks that the state machine consumed every command of the batch. A state machine that
  /// persists its own state must also have called `records()` to get the bookkeeping that it has to
  /// store.
  void requireExhausted() {
    requireReplied();
    if (!exhausted && next()) {
      throw new BatchMisuseException(
          "the state machine's apply returned before the command at index "
              + index()
              + ": call next() until it returns false");
    }
    if (stored != null && records == null) {
      throw new BatchMisuseException(
          "the durable state machine's apply returned without records(): call that "
              + "method and "
              + "store its result in the same transaction as the batch");
    }
  }

  /// Whether the state machine has been given a command.
  boolean hasCommands() {
    return commands > 0;
  }

  /// The index of the entry that was being applied when the state machine threw.
  long failedAt() {
    return commands == 0 ? firstIndex : entries.index();
  }

  /// The command that the state machine had taken but not answered when it threw, or null. A
  /// failure between commands, as in the commit of a transaction, cannot be blamed on one entry.
  @Nullable EntryId unansweredCommand() {
    return awaitsReply ? new EntryId(entries.index(), entries.term()) : null;
  }

  /// Whether a command was being decoded, in which case an exception came from the user's codec
  /// instead of the state machine.
  boolean isDecoding() {
    return decoding;
  }

  /// Reports the numbers of applied, duplicate and rejected commands.
  void publishMetrics(NodeMetrics metrics) {
    metrics.countCommands(commands, duplicates, expired, overBounds);
  }

  /// The last exception from encoding a reply, or null.
  @Nullable Throwable encodingFailure() {
    return encodingFailure;
  }
}
