package io.bowline.raft.testkit.network;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Rare network events that a large batch of simulation runs must provoke at least once.
public enum NetworkCoverage implements Mark {
  /// A fault blocked the path between two machines, before the network was healed.
  PATH_BLOCKED(FaultArea.NETWORK),
  /// A connection broke.
  CONNECTION_BROKE(FaultArea.NETWORK),
  /// A transport reported that a peer's process seems to have exited.
  PEER_SEEMS_GONE(FaultArea.NODE),
  /// A handshake was refused.
  HELLO_REFUSED(FaultArea.NODE),
  /// A corrupt message was detected.
  FRAME_CORRUPT(FaultArea.NETWORK),
  /// A message was lost.
  MESSAGE_LOST(FaultArea.NETWORK),
  /// A message was duplicated.
  MESSAGE_DUPLICATED(FaultArea.NETWORK),
  /// A message was replayed up to a minute later.
  MESSAGE_STALE(FaultArea.NETWORK),
  /// A fault held a message back, and it was delivered when the fault ended.
  MESSAGE_HELD(FaultArea.NETWORK),
  /// A message vanished in a half-open connection.
  MESSAGE_HALF_OPEN(FaultArea.NETWORK),
  /// A connection's queue was full.
  LIMIT_QUEUE_BYTES(FaultArea.NETWORK),
  /// A send failed while its connection stayed open.
  SEND_FAILED(FaultArea.NETWORK),
  /// A message was delivered with an invalid numeric field.
  ABSURD_NUMBER(FaultArea.NETWORK),
  /// A host received hashes of another replica's replies.
  REPLY_HASHES_DELIVERED,
  /// In one batch of client commands, one timed out and another succeeded.
  CALLS_OF_APART_DEADLINES(FaultArea.NODE);

  // The field is immutable, although its type is not, because it comes from List.of.
  @SuppressWarnings("ImmutableEnumChecker")
  private final List<FaultArea> needs;

  NetworkCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
