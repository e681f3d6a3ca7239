package io.bowline.raft.rocksdb;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.runtime.date.Activation;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.runtime.service.BuiltInCommand;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Optional;

/// Applies the built-in commands that activate a group and correct its date (protocol.md rules 46
/// and 47). Each method returns the reason for a rejection, from which the leader learns what the
/// state holds. Replicas compare these replies, so the rules and texts must never change.
final class ActivationRules {
  /// Has one row, from feature level 5 on: the bootstrap ID under which the state may act.
  private static final Table<String, FoundingId> ACTIVE_ID =
      new Table<>(
          TableId.BUILT_IN_PREFIX + "activation",
          KeyCodec.utf8(),
          Codec.of(
              id ->
                  ByteBuffer.allocate(2 * Long.BYTES).putLong(id.high()).putLong(id.low()).array(),
              bytes -> new FoundingId(bytes.getLong(), bytes.getLong())));

  private ActivationRules() {}

  static Optional<String> activate(Activation request, RocksTransaction tx) {
    if (request.mode() == Activation.Mode.CLAIM && holdsOtherId(request.bootstrapId(), tx)) {
      return Optional.of(Activation.OTHER_GROUP);
    }
    GroupDate stored = tx.storedDate();
    if (stored != null && request.contradicts(stored, tx.term(), tx.timeNanos())) {
      if (request.mode() == Activation.Mode.CHECK_CLOCK) {
        return Optional.of(
            "the leader's clock shows "
                + Instant.ofEpochMilli(request.clockMillis())
                + ", which is over a minute behind the stored date, "
                + Instant.ofEpochMilli(stored.millisAt(tx.timeNanos())));
      }
      tx.delete(RocksView.DATE, "");
    }
    tx.put(ACTIVE_ID, "", request.bootstrapId());
    tx.keepChanges();
    return Optional.empty();
  }

  static Optional<String> correctDate(BuiltInCommand correction, RocksTransaction tx) {
    FoundingId proposer = GroupDate.bootstrapIdOf(correction);
    if (proposer != null && holdsOtherId(proposer, tx)) {
      return Optional.of(Activation.OTHER_GROUP);
    }
    GroupDate date = GroupDate.after(tx.storedDate(), correction, tx.term(), tx.timeNanos());
    tx.put(RocksView.DATE, "", date);
    tx.keepChanges();
    return date.isSuspended() ? Optional.of(GroupDate.CLOCK_BEHIND) : Optional.empty();
  }

  static boolean holdsAnyId(RocksView view) {
    return view.get(ACTIVE_ID, "").isPresent();
  }

  private static boolean holdsOtherId(FoundingId id, RocksView view) {
    return !view.get(ACTIVE_ID, "").orElse(id).equals(id);
  }
}
