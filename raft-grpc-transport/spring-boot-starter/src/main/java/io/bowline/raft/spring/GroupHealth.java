package io.bowline.raft.spring;

import io.bowline.raft.RaftListener;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Caches the node's health from listener events, so that health probes never block. Thread-safe.
final class GroupHealth implements HealthSource {
  private record Leader(String id, long term) {}

  private volatile boolean serving;
  private volatile Leader leader = new Leader("none", 0);
  private volatile @Nullable String stopReason;

  private final Supplier<Optional<Throwable>> clientFailure;

  GroupHealth(Supplier<Optional<Throwable>> clientFailure) {
    this.clientFailure = clientFailure;
  }

  @Override
  public boolean isServing() {
    return serving && clientFailure.get().isEmpty();
  }

  @Override
  public Map<String, Object> details() {
    Leader known = leader;
    String why = stopReason;
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("leader", known.id());
    details.put("term", known.term());
    if (why != null) {
      details.put("ended", why);
    }
    clientFailure.get().ifPresent(failure -> details.put("client", "closed after " + failure));
    return details;
  }

  /// Returns a listener that updates this cache and then forwards each event to `others`.
  RaftListener listenerForwardingTo(ListenerBeans others) {
    return new ForwardingListener(others);
  }

  private final class ForwardingListener implements RaftListener {
    private final ListenerBeans others;

    ForwardingListener(ListenerBeans others) {
      this.others = others;
    }

    @Override
    public void healthChanged(boolean now) {
      serving = now;
      others.publish(other -> other.healthChanged(now));
    }

    @Override
    public void leaderChanged(Optional<NodeId> next, long term) {
      leader = new Leader(next.map(NodeId::value).orElse("none"), term);
      others.publish(other -> other.leaderChanged(next, term));
    }

    @Override
    public void halted(String reason) {
      stopReason = "halted: " + reason;
      others.publish(other -> other.halted(reason));
    }

    @Override
    public void removed(long index) {
      stopReason = "removed at index " + index;
      others.publish(other -> other.removed(index));
    }

    @Override
    public void leadershipGained(long term) {
      others.publish(other -> other.leadershipGained(term));
    }

    @Override
    public void leadershipLost(long term) {
      others.publish(other -> other.leadershipLost(term));
    }

    @Override
    public void membershipChanged(Membership membership) {
      others.publish(other -> other.membershipChanged(membership));
    }

    @Override
    public void snapshotTaken(long index, long bytes) {
      others.publish(other -> other.snapshotTaken(index, bytes));
    }

    @Override
    public void stateRestored(long index) {
      others.publish(other -> other.stateRestored(index));
    }
  }
}
