package io.bowline.raft;

import java.util.OptionalLong;

/// A state machine with timers, such as TTLs or delayed jobs. The timers are part of its state.
/// When the earliest one is due, the leader proposes a *tick*, so that [#apply] runs even if no
/// client sends a command.
///
/// ```java
/// public void apply(CommittedBatch<Command, String> batch) {
///   while (batch.next()) {
///     expiries.removeDue(batch.timeNanos()).forEach(values::remove); // before every command
///     if (batch.command() instanceof Put put) {
///       values.put(put.key(), put.value());
///       expiries.schedule(put.key(), batch.timeNanos(), put.ttl());
///     }
///     batch.reply("ok");
///   }
/// }
///
/// public OptionalLong nextDeadline() { return expiries.nextDeadline(); } // a TimerMap
///
/// public Command tick() { return new Tick(); }
/// ```
///
/// **Fire timers before each command, never once per batch.** Replicas divide the log into
/// different batches, so they would diverge. A tick only brings a timestamp into the log: it may be
/// repeated, or arrive when nothing is due. Because `apply` removes a timer and performs its effect
/// in one step, each timer fires exactly once and never early. A query sees an overdue timer until
/// a command has fired it.
///
/// Deadlines are in [replicated time][CommittedBatch#timeNanos], which stops while the group has no
/// leader. A timer fires one commit after its deadline, and ticks are at least 10 ms apart. While
/// any timer is pending, an idle leader writes an empty entry once a minute, which briefly wakes a
/// quiescent group. A restart, even of all members, therefore delays a timer by the time without a
/// leader plus about a minute at most.
///
/// To add timers to a running service, create them only from a new [application
/// level][GroupBuilder#applicationLevel] on, because old members cannot decode the tick.
///
/// @param <C> the command and query type
/// @param <R> the reply type
public interface TimedStateMachine<C, R> extends StateMachine<C, R> {
  /// Returns when the earliest timer is due. Called on the leader after each batch, so it should be
  /// fast. It must not modify the state.
  ///
  /// `apply` may limit how many timers one command fires; more ticks follow while the deadline is
  /// overdue. If 10,000 ticks in a row leave it unchanged, the leader logs a warning and slows to
  /// one tick a second.
  ///
  /// @return the deadline on the clock of [CommittedBatch#timeNanos], or empty if no timer is
  ///   pending
  /// @throws Exception is logged, and the node keeps running. The call is repeated after the next
  ///   batch, or in a minute
  OptionalLong nextDeadline() throws Exception;

  /// Returns the command that the leader proposes at a deadline. Called once, when the node opens.
  /// `apply` must reply to it like to any command, and the reply is discarded.
  ///
  /// @return a command that has no effect of its own; not null
  C tick();
}
