package io.bowline.raft.runtime.database;

import io.bowline.raft.model.Membership;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The parts of a node that only a [DatabaseStore] uses. All are thread-safe.
///
/// @param rebuildsFromPeers whether a damaged database may be replaced without an operator
/// @param minSnapshotIndex for a database that could not be opened, the commit index when its
///   healing was approved, and otherwise 0. Today's code may apply the commands after an older
///   snapshot differently than the other replicas once did (protocol.md rule 43)
/// @param mayBeTemporary whether the database is on a mount that may be lost without the log
/// @param onSpaceChanged receives false when the node must act as if its log were full: it refuses
///   proposals, drops new entries from the leader, and does not campaign. It receives true
///   afterwards
public record DatabaseContext(
    SyncLimiter syncLimiter,
    boolean rebuildsFromPeers,
    long minSnapshotIndex,
    boolean mayBeTemporary,
    Supplier<Membership> membership,
    BooleanSupplier hasLeader,
    BooleanSupplier isLogFull,
    Consumer<Boolean> onSpaceChanged,
    DamageListener damageListener) {
  /// Tells the Raft stage of damage, and must not block. A damaged leader transfers its leadership
  /// to an intact voter, if there is one. A damaged follower declines such transfers, but can still
  /// win an election.
  public interface DamageListener {
    void onChanged(boolean damaged, boolean wantsSnapshot);
  }
}
