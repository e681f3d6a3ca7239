package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.internal.LimitNames;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import org.jspecify.annotations.Nullable;

/// The client's side of a session: assigns sequence numbers to commands and tracks the unanswered
/// ones. Owned by the client loop.
final class ClientSession {
  /// The window grows slowly, because the refusals that find its limit again cost log entries.
  private static final double WINDOW_GROWTH_PER_COMMAND = 1 / 8.0;

  /// About how many replies count towards [#meanReplyBytes].
  private static final int RECENT_REPLIES = 8;

  private final long id;
  private final SessionKey key;
  private final int maxWindow;
  private final RingBuffer<Payload> unanswered = new RingBuffer<>();

  /// How far the highest sequence number may be ahead of the lowest unanswered one. Invariant: `1
  /// <= window <= maxWindow`.
  private double window;

  /// The session's share of the reply cache, or 0 unless that has narrowed the window.
  private long cacheBytes;

  private double meanReplyBytes;

  ClientSession(long id, SessionKey key, int maxWindow) {
    this.id = id;
    this.key = key;
    this.maxWindow = maxWindow;
    this.window = maxWindow;
  }

  long id() {
    return id;
  }

  boolean hasWindowCapacity() {
    return unanswered.next() - unanswered.lowest() < window;
  }

  boolean fitsWindow(int commands) {
    return commands <= window;
  }

  boolean isNewest(long sequence) {
    return sequence == unanswered.next() - 1;
  }

  /// Returns the sequence number for a new command.
  long add(Payload command) {
    return unanswered.add(command);
  }

  /// Removes an answered or abandoned command, so that the group may discard its cached reply.
  void remove(long sequence, @Nullable Outcome<Payload> outcome) {
    unanswered.remove(sequence);
    if (window < maxWindow && outcome instanceof Outcome.Committed<Payload> done) {
      // A few large replies must not slow the commands with small replies that follow them.
      meanReplyBytes += (done.reply().length() + 1 - meanReplyBytes) / RECENT_REPLIES;
      double fitsEasily = cacheBytes / (2 * meanReplyBytes);
      window = Math.min(maxWindow, Math.max(window + WINDOW_GROWTH_PER_COMMAND, fitsEasily));
    }
  }

  /// Narrows the window to what the reply cache held, because each refusal costs a log entry.
  void onReplyCacheFull(long sentAhead, Refusal.Overloaded full) {
    window = Math.min(window, (double) Math.max(1, sentAhead));
    cacheBytes = full.limit().equals(LimitNames.MAX_REPLY_BYTES) ? full.allowed() : 0;
    meanReplyBytes = cacheBytes / window;
  }

  /// Restores the window of an idle client, whose next commands may have other replies.
  void resetWindow() {
    window = maxWindow;
  }

  SessionHeader header(long sequence) {
    return new SessionHeader(id, key, sequence, unanswered.lowest());
  }

  SessionHeader closingHeader() {
    return header(unanswered.next());
  }
}
