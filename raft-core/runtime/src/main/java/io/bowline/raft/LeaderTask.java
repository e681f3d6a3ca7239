package io.bowline.raft;

/// Work that only a group's leader does, such as publishing changes to another system. Register it
/// with [GroupBuilder#whileLeader]. For single requests, such as payments, a service uses a
/// [CallPerformer] instead.
///
/// ```java
/// group.whileLeader(LeaderTask.onThread("publisher", lead -> {
///   while (lead.isActive()) {
///     Event event = nextUnpublished(lead.node());
///     broker.send(event, lead.fencingToken());
///     lead.propose(PUBLISHED, event.id()).get();
///   }
/// }));
/// ```
///
/// A task starts after the new leader has applied all entries of earlier terms, so the state is up
/// to date. It is closed when the node steps down, halts or closes, and [RaftNode#close] waits for
/// that. On one node, a run starts only after the previous one has been closed.
///
/// **Runs on different nodes can overlap**, because a deposed leader learns late that it was
/// replaced. Pass [Leadership#fencingToken] to external systems, and write to the group with
/// [Leadership#propose]. A run can end at any point, so the next leader may repeat its last step.
///
/// @param <C> the command and query type
/// @param <R> the reply type
@FunctionalInterface
public interface LeaderTask<C, R> {
  /// Starts a run. This method and the result's `close` are called on a thread of the host. They
  /// must not block; use [#onThread] for code that does.
  ///
  /// @param leadership the leadership for which the task runs
  /// @return ends the run when closed; not null. It is closed once, and an exception is logged
  /// @throws Exception is logged, and the call is repeated after a second if the node still leads
  AutoCloseable start(Leadership<C, R> leadership) throws Exception;

  /// Returns a task that runs blocking code on a new daemon thread for each leadership.
  ///
  /// When the leadership ends, the thread is interrupted, and again every second until it exits.
  /// Its stack is logged after ten seconds. The run counts as closed only when the thread has
  /// exited. The simulator cannot run such a task, because it has no threads.
  ///
  /// @param name the name of the thread, which also identifies the task in the log
  /// @param body the code to run
  /// @param <C> the command and query type
  /// @param <R> the reply type
  /// @return a task that may be registered with several groups
  static <C, R> LeaderTask<C, R> onThread(String name, Body<C, R> body) {
    return new ThreadLeaderTask<>(name, body);
  }

  /// The blocking code of a task from [#onThread].
  ///
  /// @param <C> the command and query type
  /// @param <R> the reply type
  @FunctionalInterface
  interface Body<C, R> {
    /// Does the work. After a normal return, it is not called again in this term.
    ///
    /// @param leadership the leadership for which the task runs
    /// @throws Exception while the leadership lasts, is logged and the call is repeated, after a
    ///   delay that doubles from 100 ms to 30 s. Afterwards, it is logged only at level DEBUG
    void run(Leadership<C, R> leadership) throws Exception;
  }
}
