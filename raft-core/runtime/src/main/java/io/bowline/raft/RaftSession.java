package io.bowline.raft;

import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// A client session that makes retries safe (thesis §6.3). A command that is proposed several times
/// with the same sequence number is applied once, and every retry receives the original reply. The
/// session expires after it has been idle for the group's session lifetime.
///
/// Thread-safe.
///
/// @param <C> the command type
/// @param <R> the reply type
public final class RaftSession<C, R> {
  private final RaftNode<C, R> node;
  private final long id;
  private final SessionKey key;
  private long nextSequence = 1;

  /// The sequence numbers that may still be retried. The map and its values are guarded by `this`.
  private final TreeMap<Long, Attempts> retryable = new TreeMap<>();

  /// Counts the attempts of one command that are in flight or may have been applied.
  private static final class Attempts {
    int uncertain;
  }

  RaftSession(RaftNode<C, R> node, long id, SessionKey key) {
    this.node = node;
    this.id = id;
    this.key = key;
  }

  /// Returns the random key that was chosen when this session opened. The ID and the key together
  /// identify the session, even after the node restarts.
  SessionKey key() {
    return key;
  }

  /// Returns the session ID, which is the index of the log entry that opened the session.
  ///
  /// @return at least 1
  public long id() {
    return id;
  }

  /// Reserves a sequence number for a command that may be retried. It stays reserved until
  /// [#forget] is called.
  ///
  /// @return the next number, starting at 1
  public synchronized long nextSequence() {
    long sequence = nextSequence++;
    retryable.put(sequence, new Attempts());
    return sequence;
  }

  /// Proposes or retries a command with a reserved sequence number. Attempts may overlap.
  ///
  /// @param sequence a number from [#nextSequence]; always use it with the same command
  /// @param command see [RaftNode#propose]
  /// @return see [RaftNode#propose]. [Outcome.NotCommitted] means that no attempt has been applied
  ///   so far. If this attempt is refused but another may have been applied, the outcome is
  ///   [Outcome.Unknown]
  /// @throws IllegalArgumentException if the number was never reserved or has been forgotten
  public CompletableFuture<Outcome<R>> propose(long sequence, C command) {
    Attempts attempts = requireReserved(sequence);
    boolean[] began = {false};
    return node.withEncodedCommand(
            command,
            payload -> {
              SessionHeader header = beginAttempt(sequence);
              began[0] = true;
              return node.propose(EntryType.SESSION_COMMAND, header, payload);
            })
        .thenApply(outcome -> combineWithOtherAttempts(attempts, began[0], outcome));
  }

  private synchronized Attempts requireReserved(long sequence) {
    Attempts attempts = retryable.get(sequence);
    if (attempts == null) {
      throw new IllegalArgumentException(
          "sequence=" + sequence + " is not reserved: take one from nextSequence()");
    }
    return attempts;
  }

  private synchronized SessionHeader beginAttempt(long sequence) {
    requireReserved(sequence).uncertain++;
    return new SessionHeader(id, key, sequence, retryable.firstKey());
  }

  /// Returns the outcome to report for one attempt of a command. A refusal promises that the
  /// command was not applied, so it is changed to `Unknown` if another attempt of the same command
  /// is in flight or may have been applied.
  private synchronized Outcome<R> combineWithOtherAttempts(
      Attempts attempts, boolean began, Outcome<R> outcome) {
    if (outcome instanceof Outcome.NotCommitted<R>(Refusal refusal, _) && isRejection(refusal)) {
      return outcome; // the handler has rejected the command, and every attempt gets that result
    }
    if (began && outcome instanceof Outcome.NotCommitted<R>) {
      attempts.uncertain--;
    }
    if (outcome instanceof Outcome.NotCommitted<R> not && attempts.uncertain > 0) {
      return new Outcome.Unknown<>(
          "another attempt of the same command may have been applied; this one was refused: "
              + not.refusal());
    }
    return outcome;
  }

  /// A command is unconfirmed only if its handler has found no date.
  private static boolean isRejection(Refusal refusal) {
    return refusal instanceof Refusal.Unconfirmed
        || (refusal instanceof Refusal.Invalid invalid
            && invalid.kind() != Refusal.Invalid.Kind.REFUSED);
  }

  /// Proposes a command that the caller will not retry, with a sequence number that is reserved and
  /// released automatically.
  ///
  /// @param command see [RaftNode#propose]
  /// @return see [RaftNode#propose]
  public CompletableFuture<Outcome<R>> propose(C command) {
    long sequence = nextSequence();
    try {
      return propose(sequence, command).whenComplete((_, _) -> forget(sequence));
    } catch (RuntimeException | Error e) {
      forget(sequence);
      throw e;
    }
  }

  /// Proposes or retries a typed command with a reserved sequence number.
  ///
  /// @param sequence a number from [#nextSequence]; always use it with the same command
  /// @param type the command
  /// @param request encoded before this method returns
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return see [#propose(long, Object)]
  public <Q, A> CompletableFuture<Outcome<A>> propose(
      long sequence, CommandType<Q, A> type, Q request) {
    return RaftNode.proposeTyped(type, request, (C command) -> propose(sequence, command));
  }

  /// Releases a sequence number that will not be retried, so that the group can discard its cached
  /// reply.
  ///
  /// @param sequence a number from [#nextSequence]
  public synchronized void forget(long sequence) {
    retryable.remove(sequence);
  }
}
