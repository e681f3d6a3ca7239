package io.bowline.raft.testkit.checks;

import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.SessionModel;
import io.bowline.raft.testkit.simulation.LongTable;
import org.jspecify.annotations.Nullable;

/** The sessions that nodes keep: the same on all at each index, and as the log makes them. */
final class SessionTableChecks {
  /** A gauge has 52 bits, which a double holds. */
  private static final int BITS_LEFT = 12;

  private final ProtocolChecks protocol;
  private final LongTable hashes = new LongTable();
  private @Nullable SessionModel model;

  SessionTableChecks(ProtocolChecks protocol) {
    this.protocol = protocol;
  }

  void model(SessionModel held) {
    model = held;
  }

  /** That node has applied so far, and keeps what has that hash. */
  void kept(int slot, long index, long hash) {
    long known = hashes.putIfAbsent(index, hash + 1);
    if (known != 0 && known != hash + 1) {
      throw protocol.fail(
          "SESSIONS_EQUAL", slot, "keeps other sessions than another node at " + index);
    }
    protocol.marks().hitIf(known != 0, LogCoverage.SESSIONS_COMPARED);
    SessionModel held = known == 0 ? model : null;
    if (held != null && held.hashAt(index, protocol.committed()) >>> BITS_LEFT != hash) {
      throw protocol.fail(
          "SESSIONS_MODEL", slot, "keeps other sessions at " + index + " than its log makes");
    }
  }
}
