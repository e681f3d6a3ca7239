package io.bowline.raft.testkit.network;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;

/** The rare events of connections and of messages on their way. */
public enum NetworkCoverage implements Mark {
  /** A connection broke. */
  CONNECTION_BROKE(FaultArea.NETWORK),
  /** A transport has hinted that the process of a peer has ended. */
  PEER_SEEMS_GONE(FaultArea.NODE),
  /** A hello was refused. */
  HELLO_REFUSED(FaultArea.NODE),
  /** Flipped bits were seen. */
  FRAME_CORRUPT(FaultArea.NETWORK),
  /** A message was lost. */
  MESSAGE_LOST(FaultArea.NETWORK),
  /** A message came twice. */
  MESSAGE_DUPLICATED(FaultArea.NETWORK),
  /** A message came up to a minute late. */
  MESSAGE_STALE(FaultArea.NETWORK),
  /** A message was held and released. */
  MESSAGE_HELD(FaultArea.NETWORK),
  /** A message vanished in a half-open connection. */
  MESSAGE_HALF_OPEN(FaultArea.NETWORK),
  /** A connection's queue was full. */
  LIMIT_QUEUE_BYTES(FaultArea.NETWORK),
  /** A transport dropped what it was given, and its connection lived. */
  SEND_FAILED(FaultArea.NETWORK),
  /** A member said a number that cannot be. */
  ABSURD_NUMBER(FaultArea.NETWORK),
  /** Of a client's calls that came in one batch, one was too late for its answer, another not. */
  CALLS_OF_APART_DEADLINES(FaultArea.NODE);

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<FaultArea> needs;

  NetworkCoverage(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
