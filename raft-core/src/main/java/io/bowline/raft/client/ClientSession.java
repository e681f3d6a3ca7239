package io.bowline.raft.client;

import io.bowline.raft.model.SessionHeader;
import io.bowline.raft.model.SessionKey;

/**
 * The client's side of a session: assigns sequence numbers to commands and tracks the unanswered
 * ones. Owned by the client loop.
 */
final class ClientSession {
  private final long id;
  private final SessionKey key;
  private final int window;
  private final CallRingBuffer unanswered = new CallRingBuffer();

  /**
   * Creates a session. {@code window} limits how far the highest sequence number may be ahead of
   * the lowest unanswered one.
   */
  ClientSession(long id, SessionKey key, int window) {
    this.id = id;
    this.key = key;
    this.window = window;
  }

  long id() {
    return id;
  }

  boolean hasWindowCapacity() {
    return unanswered.next() - unanswered.lowest() < window;
  }

  void assignSequence(PendingCall call) {
    call.session = this;
    call.sequence = unanswered.add(call);
  }

  /** Removes an answered or abandoned command, so that the group may discard its cached reply. */
  void remove(PendingCall call) {
    unanswered.remove(call.sequence);
  }

  /** Returns the header for a new attempt of the command. */
  SessionHeader beginAttempt(PendingCall call) {
    call.sentAsLowest = call.sequence == unanswered.lowest();
    return new SessionHeader(id, key, call.sequence, unanswered.lowest());
  }

  SessionHeader closingHeader() {
    return new SessionHeader(id, key, unanswered.next(), unanswered.lowest());
  }
}
