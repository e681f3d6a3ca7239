package io.bowline.raft.testkit.checks.messages;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.SessionModel;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Checks Log Matching: all entries sent or written with the same index and term have the same
/// content and previous term. By induction, two logs that share an entry share all earlier entries
/// (Raft paper, section 5.3).
public final class LogMatchingChecks {
  private final Simulation simulation;
  private final Map<Long, Long> entries = new HashMap<>();

  /// Encoded size of the entry at each index, in bytes. If entries of several terms had the same
  /// index, this is the largest.
  private int[] frameBytes = new int[0];

  /// The index at position 0 of [#frameBytes].
  private long baseIndex;

  private @Nullable SessionModel sessions;
  private @Nullable ReferenceMembershipHistory members;

  LogMatchingChecks(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Registers the session model to receive each new entry.
  public void register(SessionModel model) {
    sessions = model;
  }

  /// Declares that the entries up to `index` precede the run, and opened no session.
  public void startAfter(long index) {
    baseIndex = index;
    if (sessions != null) {
      sessions.startAfter(index);
    }
  }

  /// Registers the membership history to receive each new membership entry.
  public void register(ReferenceMembershipHistory named) {
    members = named;
  }

  /// Returns the total encoded size of the entries after `afterIndex`, up to and including `last`.
  long bytesBetween(long afterIndex, long last) {
    long bytes = 0;
    for (long at = Math.max(0, afterIndex + 1 - baseIndex);
        at <= last - baseIndex && at < frameBytes.length;
        at++) {
      bytes += frameBytes[(int) at];
    }
    return bytes;
  }

  private void noteSize(int index, int payloadBytes) {
    if (index >= frameBytes.length) {
      frameBytes = Arrays.copyOf(frameBytes, 2 * index + 1);
    }
    frameBytes[index] = Math.max(frameBytes[index], Frame.HEADER_BYTES + payloadBytes);
  }

  public void checkEntry(EntryBatch.Cursor cursor, long prevTerm) {
    long id = Prng.mix(cursor.index() * 0x9e3779b97f4a7c15L + cursor.term());
    long content = simulation.checksum(cursor.payload());
    content = Prng.mix(content + cursor.time() * 31 + cursor.type().code());
    content = Prng.mix(content + prevTerm);
    Long known = entries.putIfAbsent(id, content);
    if (known != null && known != content) {
      throw simulation.failure(
          "LOG_MATCHING",
          "two different entries have the ID " + cursor.index() + "@" + cursor.term());
    }
    if (known == null) {
      noteSize(Math.toIntExact(cursor.index() - baseIndex), cursor.payload().remaining());
    }
    if (known == null && sessions != null) {
      sessions.written(cursor);
    }
    if (known == null && members != null && cursor.type() == EntryType.MEMBERSHIP) {
      members.written(
          new EntryId(cursor.index(), cursor.term()), Membership.decode(cursor.payload()));
    }
  }
}
