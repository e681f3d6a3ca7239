package io.bowline.raft.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Traces single commands from their caller through the leader. Give the same kind to the client and
 * to all hosts. Called from any thread; must not block. What it throws costs that trace, never the
 * command.
 */
public interface Tracer {
  /**
   * A command is submitted; on its caller's thread, where the caller's own span is known.
   *
   * @return null if this one is not traced: then it costs nothing more
   */
  @Nullable Span submitted(GroupId group);

  /** A node has given a traced command its outcome. */
  void proposed(TraceContext parent, Steps steps);

  /** A command as its caller sees it. */
  interface Span {
    /** What goes with the command to the leader. */
    TraceContext context();

    /** Once. */
    void ended(Outcome<?> outcome);
  }

  /**
   * The way of one attempt through one node.
   *
   * @param index of its entry; 0 if it got none
   * @param nanos from its arrival to its outcome, which is now
   * @param steps those that were completed
   * @param failure why it was refused or is unknown; null if it was committed
   */
  record Steps(
      GroupId group,
      NodeId node,
      long index,
      long nanos,
      List<Step> steps,
      @Nullable String failure) {
    /** Copies the steps. */
    public Steps {
      steps = List.copyOf(steps);
    }
  }

  /**
   * One step; its times count from the command's arrival.
   *
   * @param name {@code fsync} (the leader's own), {@code replicate} (until a quorum has it durable;
   *     beside the fsync) or {@code apply} (of its whole batch)
   */
  record Step(String name, long fromNanos, long toNanos) {}
}
