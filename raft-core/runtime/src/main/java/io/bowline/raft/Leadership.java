package io.bowline.raft;

import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Outcome;
import java.util.concurrent.CompletableFuture;

/// One node's leadership of one term, as a [LeaderTask] sees it. Thread-safe.
///
/// @param <C> the command and query type
/// @param <R> the reply type
public interface Leadership<C, R> {
  /// Returns the token to send with every request to an external system. That system must remember
  /// the highest token it has seen and reject lower ones, because a deposed leader may not know yet
  /// that it was replaced.
  ///
  /// @return the Raft term, which is higher for each later leader of the group, also after a
  ///   restore or a recovery (docs/operations/recover.md)
  long fencingToken();

  /// Returns whether the node still believes that it leads this term. A paused or isolated node can
  /// be wrong, so use this to end loops, and the [#fencingToken] for safety.
  ///
  /// @return true until the node steps down, halts or closes, or the run [fails][#fail], and false
  ///   from then on
  boolean isActive();

  /// Ends this run of a task after a failure, such as a refused proposal. The failure is logged and
  /// shown in the node's status, and the task is closed. It starts again a second later, if the
  /// node still leads. A call after the run has ended does nothing.
  ///
  /// @param cause the failure; not null
  default void fail(Throwable cause) {
    throw new UnsupportedOperationException("this Leadership cannot restart its task", cause);
  }

  /// Returns the node, for reading the state. Its own `propose` is not tied to this term.
  ///
  /// @return the node that leads
  RaftNode<C, R> node();

  /// Like [RaftNode#propose], but the command enters the log only in this term. If it commits, it
  /// therefore precedes every command of a later leader. Once the leadership has ended, it is
  /// refused, even if the same node leads again.
  ///
  /// @param command the command
  /// @return the outcome, as described for [RaftNode#propose]
  CompletableFuture<Outcome<R>> propose(C command);

  /// Proposes a typed command, which enters the log only in this term.
  ///
  /// @param type the command
  /// @param request encoded before this method returns
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return the outcome, as described for [#propose(Object)]
  default <Q, A> CompletableFuture<Outcome<A>> propose(CommandType<Q, A> type, Q request) {
    return RaftNode.proposeTyped(type, request, (C command) -> propose(command));
  }
}
