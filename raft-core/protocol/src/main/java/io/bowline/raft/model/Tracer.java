package io.bowline.raft.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// Traces individual commands from the caller through the leader. Configure the same implementation
/// on the client and all hosts. It must be thread-safe and must not block. An exception loses the
/// trace but does not affect the command.
public interface Tracer {
  /// Called on the submitting thread, where the caller's current span is available.
  ///
  /// @return the command's span, or null to skip tracing this command at no further cost
  @Nullable Span submitted(GroupId group);

  /// Called when a node has determined the outcome of a traced command.
  void proposed(TraceContext parent, Steps steps);

  /// The caller's span for one command.
  interface Span {
    /// Returns the context that is sent to the leader with the command.
    TraceContext context();

    /// Called once with the command's outcome.
    void ended(Outcome<?> outcome);
  }

  /// The timings of one attempt on one node.
  ///
  /// @param index the entry's log index, or 0 if it was not appended
  /// @param nanos the time from arrival until the outcome, which has just been determined
  /// @param steps the completed steps
  /// @param failure the simple name of the refusal's class, or `Unknown`; null if it committed
  record Steps(
      GroupId group,
      NodeId node,
      long index,
      long nanos,
      List<Step> steps,
      @Nullable String failure) {
    /// Copies the steps.
    public Steps {
      steps = List.copyOf(steps);
    }
  }

  /// One processing step, with times relative to the command's arrival.
  ///
  /// @param name `fsync` (on the leader), `replicate` (until durable on a quorum; concurrent with
  ///   the fsync) or `apply` (of the command's entire batch). The step `fsync` is absent if the
  ///   leader has replied before its own fsync ended
  record Step(String name, long fromNanos, long toNanos) {}
}
