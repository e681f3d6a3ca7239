package io.bowline.raft;

/// Implemented by a [StateMachine] whose whole state can be compared between replicas. They do that
/// at the first command of each day, and on `doctor --compare-state`. A replica whose state differs
/// from a majority's stops serving (docs/operations/diverged.md). Every replica captures its state
/// at the same log index and hashes it; only the hashes leave the node.
///
/// Snapshots cannot be compared instead, because equal states may write different snapshots, for
/// example in the iteration order of a hash map. If your snapshots are canonical, return one:
///
/// ```java
/// public StateSnapshot canonicalForm() throws Exception {
///   return snapshot();
/// }
///
/// public int canonicalVersion() {
///   return 1;
/// }
/// ```
public interface ComparableState {
  /// Captures a view of the current state, such that equal states write equal bytes. Omit
  /// everything that is local to a replica, including the library's records of a [DurableState].
  /// Called between two calls of `apply`, which waits, so it must be quick. The view is hashed
  /// before the next command, unless it is [isolated][StateSnapshot#isIsolated]. It is closed
  /// before a restore starts. A snapshot, the [scrubber's view][#scrubbingView], or that of an
  /// abandoned comparison may be open at the same time.
  ///
  /// @return a view of the state after the last applied command
  /// @throws Exception if the state cannot be captured; this replica is then left out of the
  ///   comparison, and keeps running
  StateSnapshot canonicalForm() throws Exception;

  /// Returns the version of the canonical form. Change it whenever an equal state would write
  /// different bytes; replicas with different versions are not compared. Called just before
  /// [#canonicalForm], on the same thread.
  ///
  /// @return any number that identifies the form
  int canonicalVersion();

  /// Returns the view that the scrubber writes in each pass over a [DurableState], to find damage.
  /// It is called like [#canonicalForm], but need not be consistent, because the bytes are only
  /// counted to keep the scrubber's rate. Override this if the database can verify its own files:
  /// write as many bytes as were verified, and throw a storage error for damage.
  ///
  /// @return the canonical form by default
  /// @throws Exception if the pass cannot start; the next one tries again
  default StateSnapshot scrubbingView() throws Exception {
    return canonicalForm();
  }
}
