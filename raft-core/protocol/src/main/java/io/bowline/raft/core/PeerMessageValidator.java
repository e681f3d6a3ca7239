package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import org.jspecify.annotations.Nullable;

/// Validates peer messages before they can change the term. It rejects a message that would violate
/// an invariant or exhaust the range of terms, so that a faulty peer cannot halt this replica. A
/// rejected message is neither stored nor acknowledged, and the sender's streams close with a
/// warning (protocol.md rule 16, durability.md rule P4).
final class PeerMessageValidator {
  /// A message is rejected if its term exceeds the local term by more than this, so that one
  /// corrupt message cannot use up the range of terms. No real group holds this many elections
  /// while a member is down.
  static final long MAX_TERM_STEP = 1L << 32;

  private final CoreState state;

  PeerMessageValidator(CoreState state) {
    this.state = state;
  }

  /// Returns whether the message is invalid, and closes the sender's streams if so.
  boolean rejectIfInvalid(Message message, Peer sender) {
    String problem = findProblem(message, sender);
    if (problem == null) {
      return false;
    }
    state.resetStreams(sender, problem, false);
    return true;
  }

  private @Nullable String findProblem(Message message, Peer sender) {
    if (sender.equals(state.selfPeer())) {
      return "the sender uses this replica's own identity, " + sender;
    }
    if (message.term() < 0 || message.term() - state.term() > MAX_TERM_STEP) {
      return "implausible message term " + message.term() + "; the local term is " + state.term();
    }
    if (message.term() < state.term() || !isLeaderMessage(message)) {
      return null;
    }
    Peer leader = state.termState().leader();
    if (message.term() == state.term() && leader != null && !leader.equals(sender)) {
      return sender + " and " + leader + " both claim to lead term " + state.term();
    }
    if (message instanceof Message.SnapshotChunk chunk) {
      return snapshotProblem(chunk, sender);
    }
    return message instanceof Message.AppendEntries append && !append.entries().isEmpty()
        ? entriesProblem(append, sender)
        : null;
  }

  /// Checks that a snapshot's last entry does not contradict a locally committed one (durability.md
  /// rule P4).
  private @Nullable String snapshotProblem(Message.SnapshotChunk chunk, Peer sender) {
    EntryId last = chunk.last();
    long term = last.index() <= state.commitIndex() ? state.log.termAt(last.index()) : 0;
    if (term == 0 || term == last.term()) {
      return null;
    }
    String problem =
        sender
            + ", leader of term "
            + chunk.term()
            + ", has a snapshot of "
            + last
            + " where "
            + state.log.idAt(last.index())
            + " is committed here";
    state.unhealthy(problem, chunk.term());
    return problem;
  }

  private @Nullable String entriesProblem(Message.AppendEntries append, Peer sender) {
    EntryBatch entries = append.entries();
    EntryId prev = append.prev();
    if (!isWellFormed(append)) {
      return "the received entries "
          + entries
          + " do not follow "
          + prev
          + " in term "
          + append.term();
    }
    if (!state.log.terms().holds(prev)) {
      return null; // an ordinary log mismatch, which the follower rejects
    }
    long nextIndex = state.log.lastIndex() + 1;
    long first =
        entries.firstIndex() == nextIndex
            ? nextIndex
            : state.log.terms().firstNew(entries.termRuns());
    if (first > entries.lastIndex()) {
      return null; // all entries are duplicates
    }
    if (first <= state.commitIndex()) {
      String problem =
          sender
              + ", leader of term "
              + append.term()
              + ", has "
              + new EntryId(first, entries.termAt(first))
              + " where "
              + state.log.idAt(first)
              + " is committed here";
      state.unhealthy(problem, append.term());
      return problem;
    }
    long time = entries.timeAt(first);
    long timeBefore = state.log.timeAt(first - 1);
    return time < timeBefore || entries.lastTime() > EntryId.MAX_NUMBER
        ? "invalid replicated time: entry "
            + first
            + " has "
            + time
            + " ns, and its predecessor has "
            + timeBefore
            + " ns"
        : null;
  }

  /// Returns whether only a leader sends this type of message.
  static boolean isLeaderMessage(Message message) {
    return message instanceof Message.AppendEntries
        || message instanceof Message.Heartbeat
        || message instanceof Message.Quiesce
        || message instanceof Message.SnapshotChunk
        || message instanceof Message.TimeoutNow
        || message instanceof Message.Release
        || message instanceof Message.ReadIndexReply;
  }

  private static boolean isWellFormed(Message.AppendEntries append) {
    EntryBatch entries = append.entries();
    return entries.firstIndex() == append.prev().index() + 1
        && entries.firstIndex() > 0
        && entries.lastIndex() <= EntryId.MAX_NUMBER
        && entries.termAt(entries.firstIndex()) >= append.prev().term()
        && entries.termAt(entries.lastIndex()) <= append.term();
  }
}
