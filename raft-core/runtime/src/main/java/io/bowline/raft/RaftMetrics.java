package io.bowline.raft;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;

/// Receives the metrics of a host's nodes. The nodes' own threads report once per batch, never per
/// entry, so implementations must be thread-safe and must not block. Names have the form
/// `bowline.<component>.<metric>` and end with the unit; docs/operations/metrics.md lists them.
public interface RaftMetrics {
  /// Creates the sink for a node that is being opened. A node that fails to open gets a sink for
  /// `bowline.halted`, which is closed before the group's next sink is created.
  ///
  /// @param group the value of the `group` tag
  /// @param node the value of the `node` tag
  /// @return the sink that receives all of that node's metrics
  Sink node(GroupId group, NodeId node);

  /// Receives the metrics of one node.
  interface Sink {
    /// Sets a gauge.
    ///
    /// @param name the metric name, such as `bowline.commit.index`
    /// @param value the new value, in the unit at the end of the name
    void set(String name, long value);

    /// Sets a per-peer gauge.
    ///
    /// @param name the metric name, such as `bowline.peer.lag.entries`
    /// @param peer the value of the `peer` tag
    /// @param value the new value, in the unit at the end of the name
    void set(String name, NodeId peer, long value);

    /// Called when a peer has left the group, so that its gauges can be unregistered. They have
    /// been set to 0 before, and are set again if the peer returns.
    ///
    /// @param peer the value of the `peer` tag
    default void remove(NodeId peer) {}

    /// Increments a counter.
    ///
    /// @param name the metric name, such as `bowline.elections.total`
    /// @param delta the amount to add
    void add(String name, long delta);

    /// Increments a tagged counter. The default implementation ignores the tag.
    ///
    /// @param name the metric name, such as `bowline.refusals.total`
    /// @param tag the tag key, such as `reason`; always the same for a given name
    /// @param value the tag value, from a small fixed set, such as `not_leader`
    /// @param delta the amount to add
    default void add(String name, String tag, String value, long delta) {
      add(name, delta);
    }

    /// Records a duration.
    ///
    /// @param name the metric name, such as `bowline.log.fsync.seconds`
    /// @param nanos the duration in nanoseconds, regardless of the unit in the name
    void time(String name, long nanos);

    /// Called when the node is closed, which a halt alone does not do. No more calls follow, so its
    /// metrics can be unregistered.
    default void close() {}
  }
}
