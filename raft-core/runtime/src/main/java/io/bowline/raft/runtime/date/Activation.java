package io.bowline.raft.runtime.date;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.service.BuiltInCommand;
import java.nio.ByteBuffer;
import java.util.List;

/// The built-in command that stores the bootstrap ID under which a state may act (protocol.md rule
/// 47). Every replica applies it, so its bytes, rules and texts must never change.
///
/// @param bootstrapId the ID of the proposing leader's group
/// @param clockMillis the leader's wall clock, in milliseconds since 1970. A claim has 0
public record Activation(Mode mode, FoundingId bootstrapId, long clockMillis) {
  /// The first feature level with this command, and with corrections that carry a bootstrap ID.
  public static final int FEATURE_LEVEL = 5;

  /// The reason for rejecting a claim or a correction while the state holds another bootstrap ID.
  public static final String OTHER_GROUP = "the state belongs to another bootstrap ID";

  /// Logs store a mode as its position in this list.
  private static final List<Mode> MODES = List.of(Mode.CLAIM, Mode.CHECK_CLOCK, Mode.ACCEPT_CLOCK);

  /// Why the command was proposed.
  public enum Mode {
    /// The leader's own request. It stores the ID only if the state has none.
    CLAIM,
    /// An operator's request. It replaces the ID, unless the clock contradicts the stored date.
    CHECK_CLOCK,
    /// An operator's request. It replaces the ID, and deletes a date that the clock contradicts.
    ACCEPT_CLOCK
  }

  public static Activation from(BuiltInCommand command) {
    ByteBuffer in = command.payload().view();
    return new Activation(
        MODES.get(in.get()), new FoundingId(in.getLong(), in.getLong()), in.getLong());
  }

  public BuiltInCommand toCommand() {
    ByteBuffer out = ByteBuffer.allocate(1 + 3 * Long.BYTES).put((byte) MODES.indexOf(mode));
    out.putLong(bootstrapId.high()).putLong(bootstrapId.low()).putLong(clockMillis);
    return new BuiltInCommand(BuiltInCommand.Kind.ACTIVATION, Payload.of(out.array()));
  }

  /// Returns whether an operator's request finds the leader's clock too far behind the stored date.
  /// A date from the entry's own term is never in doubt, because the voters' clocks have set it.
  public boolean contradicts(GroupDate stored, long term, long timeNanos) {
    return mode != Mode.CLAIM
        && stored.term() != term
        && stored.millisAt(timeNanos) - clockMillis > GroupDate.MAX_STANDSTILL_MILLIS;
  }
}
