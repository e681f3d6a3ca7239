package io.bowline.raft.grpc;

import io.bowline.raft.RaftMetrics;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.micrometer.core.instrument.MeterRegistry;

/**
 * Former location of the Micrometer binder. Thread-safe.
 *
 * @deprecated use {@link io.bowline.raft.micrometer.MicrometerMetrics}
 */
@Deprecated
public final class MicrometerMetrics implements RaftMetrics {
  private final RaftMetrics delegate;

  /** Creates a binder that registers its meters in {@code registry}. */
  public MicrometerMetrics(MeterRegistry registry) {
    delegate = new io.bowline.raft.micrometer.MicrometerMetrics(registry);
  }

  @Override
  public Sink node(GroupId group, NodeId node) {
    return delegate.node(group, node);
  }
}
