package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.SessionModel;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Checks that at each applied index all nodes have the same session table, and that it matches the
/// [SessionModel].
final class SessionTableChecks {
  /// Number of low bits to ignore when comparing session table hashes. Nodes publish the hash as a
  /// metric, and keep only its top 52 bits so that a double holds it exactly.
  private static final int DROPPED_BITS = 12;

  private final ProtocolChecks protocol;
  private final Map<Long, Long> hashes = new HashMap<>();
  private @Nullable SessionModel model;

  SessionTableChecks(ProtocolChecks protocol) {
    this.protocol = protocol;
  }

  void model(SessionModel held) {
    model = held;
  }

  /// Checks the hash of a node's session table at an applied index.
  void checkHash(int slot, long index, long hash) {
    Long known = hashes.putIfAbsent(index, hash);
    if (known != null && known != hash) {
      throw protocol.fail(
          "SESSIONS_EQUAL",
          slot,
          "has a session table that differs from another node's at index " + index);
    }
    protocol.marks().hitIf(known != null, LogCoverage.SESSIONS_COMPARED);
    SessionModel held = known == null ? model : null;
    if (held != null && held.hashAt(index, protocol.committed()) >>> DROPPED_BITS != hash) {
      throw protocol.fail(
          "SESSIONS_MODEL",
          slot,
          "has a session table that differs from the reference model at index " + index);
    }
  }
}
