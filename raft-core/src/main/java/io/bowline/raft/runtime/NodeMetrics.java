package io.bowline.raft.runtime;

import io.bowline.raft.model.NodeId;

/**
 * Takes the runtime's figures, per batch and never per entry. Names as in
 * docs/operations/metrics.md.
 */
public interface NodeMetrics {
  /** Nobody listens. */
  NodeMetrics NONE =
      new NodeMetrics() {
        @Override
        public void set(String name, long value) {}

        @Override
        public void set(String name, NodeId peer, long value) {}

        @Override
        public void add(String name, long delta) {}

        @Override
        public void time(String name, long nanos) {}
      };

  /** A gauge. */
  void set(String name, long value);

  /** A gauge of one peer. */
  void set(String name, NodeId peer, long value);

  /** A counter. */
  void add(String name, long delta);

  /** A counter with a tag. */
  default void add(String name, String tag, String value, long delta) {
    add(name, delta);
  }

  /** The same, unless there is nothing to add. */
  default void addIfAny(String name, String tag, String value, long delta) {
    if (delta != 0) {
      add(name, tag, value, delta);
    }
  }

  /** Something begins that a flight recording shows. */
  default Activity begin(Activity.Kind kind) {
    return Activity.NONE;
  }

  /** A timer. */
  void time(String name, long nanos);

  /** The node has ended: nothing comes any more. */
  default void close() {}
}
