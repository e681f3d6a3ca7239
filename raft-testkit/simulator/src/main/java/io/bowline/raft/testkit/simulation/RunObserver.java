package io.bowline.raft.testkit.simulation;

/// Receives the events of a run, for visualisations and tools. Observing does not change a run or
/// its trace hash.
///
/// Methods are called on the simulation thread, in event order. Machines are identified by slot:
/// nodes from 0, then clients. Times are simulated nanoseconds since the start of the run.
public interface RunObserver {
  /// An observer that ignores everything. With it, the simulator skips formatting descriptions.
  RunObserver NONE = new RunObserver() {};

  /// Called before any other method, with the number of machines that can run a node, including
  /// those that are not initial members.
  default void machines(int nodes) {}

  /// A message was sent.
  ///
  /// @param id identifies the message within the run, counting from 1
  /// @param type the message type, such as `AppendEntries` or `ClientRequest`
  default void message(long id, long sentNanos, int from, int to, String type, String text) {}

  /// A message was delivered. Called again for each duplicate.
  default void delivered(long id, long atNanos) {}

  /// A message was dropped.
  default void lost(long id, long atNanos, String why) {}

  /// A node's role changed to `FOLLOWER`, `CANDIDATE` or `LEADER`.
  default void role(long atNanos, int slot, String role, long term) {}

  /// Reports a node's last log entry and the last index that would survive a power cut.
  default void log(long atNanos, int slot, long lastIndex, long lastTerm, long durableIndex) {}

  /// Reports a node's commit index.
  default void commit(long atNanos, int slot, long index) {}

  /// Reports a node's applied index.
  default void applied(long atNanos, int slot, long index) {}

  /// An fsync that started at `fromNanos` completed at `toNanos`.
  default void forced(long fromNanos, long toNanos, int slot, boolean failed) {}

  /// A process changed state, for example `started`, `crashed`, `paused` or `halted`.
  default void life(long atNanos, int slot, String what) {}

  /// A fault was injected and will be undone at `untilNanos`.
  default void fault(long atNanos, long untilNanos, String text) {}

  /// A call completed, whether made through a client or directly on a node.
  default void call(long fromNanos, long toNanos, int client, String text, String outcome) {}

  /// A node or client logged a line. Such lines do not reach the JVM's logging backend.
  default void logged(long atNanos, String level, String text) {}

  /// A check failed, which ends the run.
  default void failed(SimulationFailure failure) {}
}
