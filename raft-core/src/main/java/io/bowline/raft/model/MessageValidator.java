package io.bowline.raft.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects messages that are invalid in any receiver state: out-of-range numbers, malformed term
 * runs, and entries inconsistent with their message.
 */
final class MessageValidator {
  private MessageValidator() {}

  static @Nullable String problem(Message message) {
    if (!EntryValidator.isNumber(message.term())) {
      return "term out of range: " + message.term();
    }
    if (message instanceof Message.PreVote ask) {
      return ofLast(ask.last(), ask.term());
    } else if (message instanceof Message.RequestVote ask) {
      return ofLast(ask.last(), ask.term());
    } else if (message instanceof Message.AppendEntries append) {
      return ofAppend(append);
    } else if (message instanceof Message.AppendReply reply) {
      return ofReply(reply);
    } else if (message instanceof Message.Heartbeat beat) {
      return ofReplication(beat.replication(), beat.round(), beat.commit(), beat.leaseNanos());
    } else if (message instanceof Message.HeartbeatReply reply) {
      return ofReplication(
          reply.replication(), reply.round(), reply.applied(), reply.promisedNanos());
    } else if (message instanceof Message.Rest rest) {
      return ofReplication(rest.replication(), rest.round(), rest.commit());
    } else if (message instanceof Message.RestReply reply) {
      return numbers(reply.round());
    } else if (message instanceof Message.ReadIndex ask) {
      return numbers(ask.question());
    } else if (message instanceof Message.ReadIndexReply reply) {
      return reply.index() == 0
          ? "the read index must not be 0"
          : numbers(reply.question(), reply.index());
    } else if (message instanceof Message.SnapshotReply reply) {
      return ofReplication(reply.replication(), reply.offset());
    } else if (message instanceof Message.StateLostReply reply) {
      return ofReplication(reply.replication(), reply.atLeast());
    } else if (message instanceof Message.SnapshotChunk chunk) {
      return ofChunk(chunk);
    }
    return null; // vote replies and leadership transfer messages have no other numbers
  }

  private static @Nullable String ofLast(EntryId last, long term) {
    return last.term() > term
        ? "the last entry has a later term than the message: " + last
        : id(last);
  }

  private static @Nullable String ofAppend(Message.AppendEntries append) {
    EntryBatch entries = append.entries();
    EntryId prev = append.prev();
    String problem = ofReplication(append.replication(), append.commit());
    if (problem != null || id(prev) != null || prev.term() > append.term()) {
      return problem == null ? "invalid previous entry " + prev : problem;
    }
    if (entries.isEmpty()) {
      return null;
    }
    boolean fits =
        entries.firstIndex() == prev.index() + 1
            && entries.firstIndex() <= Message.MAX_NUMBER - entries.count()
            && entries.termAt(entries.firstIndex()) >= prev.term()
            && entries.termAt(entries.lastIndex()) <= append.term();
    return fits ? null : entries + " does not follow " + prev + " in term " + append.term();
  }

  private static @Nullable String ofChunk(Message.SnapshotChunk chunk) {
    String problem = ofReplication(chunk.replication(), chunk.size(), chunk.offset());
    if (problem != null) {
      return problem;
    }
    int length = chunk.bytes().length();
    boolean fits = length <= Message.MAX_CHUNK_BYTES && chunk.offset() <= chunk.size() - length;
    return fits
        ? ofLast(chunk.last(), chunk.term())
        : "invalid chunk of "
            + length
            + " bytes at offset "
            + chunk.offset()
            + " for snapshot size "
            + chunk.size();
  }

  private static @Nullable String ofReply(Message.AppendReply reply) {
    String problem = ofReplication(reply.replication(), reply.matchIndex(), reply.lastIndex());
    if (problem == null && reply.matched() && reply.matchIndex() > reply.lastIndex()) {
      problem = "match index " + reply.matchIndex() + " exceeds last index " + reply.lastIndex();
    }
    return problem == null ? ofRuns(reply.runs()) : problem;
  }

  /** Requires contiguous runs with strictly decreasing terms. */
  private static @Nullable String ofRuns(List<TermRun> runs) {
    if (runs.size() > Message.MAX_RUNS) {
      return runs.size() + " term runs exceed the limit of " + Message.MAX_RUNS;
    }
    TermRun above = null;
    for (TermRun run : runs) {
      boolean isRun =
          run.first() > 0
              && run.first() <= run.last()
              && EntryValidator.isNumber(run.last())
              && run.term() > 0
              && EntryValidator.isNumber(run.term());
      if (!isRun
          || (above != null && (run.last() != above.first() - 1 || run.term() >= above.term()))) {
        return "invalid or out-of-order term run " + run;
      }
      above = run;
    }
    return null;
  }

  private static @Nullable String id(EntryId id) {
    boolean isPlace =
        EntryValidator.isNumber(id.index())
            && EntryValidator.isNumber(id.term())
            && (id.index() == 0) == (id.term() == 0);
    return isPlace ? null : "invalid entry ID " + id;
  }

  /**
   * Bounds the stream number, because a huge one would make the follower ignore all later streams
   * as stale.
   */
  private static @Nullable String ofReplication(int replication, long... numbers) {
    return replication < 0 || replication > Message.MAX_REPLICATION
        ? "replication stream number out of range: " + replication
        : numbers(numbers);
  }

  private static @Nullable String numbers(long... numbers) {
    for (long number : numbers) {
      if (!EntryValidator.isNumber(number)) {
        return "number out of range: " + number;
      }
    }
    return null;
  }
}
