package io.bowline.raft.transport;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import org.jspecify.annotations.Nullable;

/// A handshake message for one group on one stream (identity.md rules 5, 11, 12).
///
/// The initiator, which opened the stream, sends [Hello] and receives [Answer]. If both replicas
/// have completed the same bootstrap, they exchange [Confirm] and [Confirmed]. Only then can Raft
/// messages flow. [Removed] and [TooOld] tell an initiator that it cannot take part.
public sealed interface HandshakeMessage {
  /// Returns the group of this handshake.
  GroupId group();

  /// Returns the handshake ID. The initiating process never reuses it, and every message of the
  /// handshake carries it.
  long number();

  /// Starts the handshake with the initiator's identity and bootstrap state.
  ///
  /// @param named whether the sender's current membership includes the receiving replica
  ///   (identity.md rule 16)
  record Hello(GroupId group, long number, ReplicaState self, boolean named)
      implements HandshakeMessage {}

  /// The second handshake message, which replies to `Hello` with the responder's identity and
  /// bootstrap state.
  ///
  /// @param named whether the responder's current membership includes the initiator (identity.md
  ///   rule 16)
  /// @param remembered the initiator's latest boot ID known to the responder, or null
  record Answer(
      GroupId group, long number, ReplicaState self, boolean named, @Nullable BootId remembered)
      implements HandshakeMessage {}

  /// The third handshake message. The [Answer] named the initiator's latest boot ID that the
  /// responder knows of. The initiator confirms that it has a record of that boot ID, and so is not
  /// running on an old copy of its data.
  ///
  /// @param remembered the responder's latest boot ID known to the initiator, or null
  record Confirm(GroupId group, long number, @Nullable BootId remembered)
      implements HandshakeMessage {}

  /// The last handshake message. The responder confirms that it has a record of the boot ID named
  /// in the [Confirm], and so is not running on an old copy of its data. It now accepts Raft
  /// messages.
  record Confirmed(GroupId group, long number) implements HandshakeMessage {}

  /// Tells the initiator that the committed membership at `index` removed it (identity.md rule 17).
  /// Sent instead of [Confirmed] or at any later time.
  record Removed(GroupId group, long number, Incarnation directory, long index)
      implements HandshakeMessage {}

  /// Tells the initiator that its software is too old: a committed membership requires a higher
  /// feature or application level than it announced. Sent instead of [Confirmed] or at any later
  /// time.
  record TooOld(GroupId group, long number, int featureLevel, int applicationLevel)
      implements HandshakeMessage {}
}
