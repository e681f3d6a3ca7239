package io.bowline.raft.runtime;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.runtime.compare.ReplicaComparator;
import io.bowline.raft.runtime.observe.NodeEventListener.LeaderView;
import io.bowline.raft.runtime.service.LeaderService;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Notifies the components that work only on a leader whose state is up to date: the scheduler of
/// ticks, the corrector of the date, the dispatchers of calls, and the application's leader tasks.
///
/// The last two act on other systems, so they hear of no batch while the group waits for its
/// [activation][GroupActivator].
///
/// Services are added before the node starts.
public final class LeaderServices {
  private final List<LeaderService> services = new ArrayList<>(0);

  /// The subset of [#services] that acts on other systems.
  private final List<LeaderService> acting = new ArrayList<>(0);

  private final NodeLifecycle lifecycle;
  private final ReplicaComparator comparator;

  /// The term of the last entry that this node has applied since it started, or 0.
  private volatile long appliedTerm;

  /// Null unless the service has calls or dates.
  private @Nullable GroupActivator activator;

  LeaderServices(NodeLifecycle lifecycle, ReplicaComparator comparator) {
    this.lifecycle = lifecycle;
    this.comparator = comparator;
  }

  boolean leads(long term) {
    LeaderView view = lifecycle.view();
    return view.role() == NodeRole.LEADER && view.term() == term && !comparator.isOutvoted();
  }

  void add(LeaderService service) {
    services.add(service);
  }

  void addActing(LeaderService service) {
    services.add(service);
    acting.add(service);
  }

  void setActivator(GroupActivator groupActivator) {
    activator = groupActivator;
    services.add(groupActivator);
  }

  @Nullable GroupActivator activator() {
    return activator;
  }

  void onBatchApplied(EntryId last) {
    appliedTerm = last.term();
    if (leads(last.term())) {
      boolean isActive = activator == null || activator.isActive();
      for (LeaderService service : services) {
        if (isActive || !acting.contains(service)) {
          service.onBatchApplied(last.term());
        }
      }
    }
  }

  /// Starts the services that have waited, because an idle group applies no further batch.
  void onActivated() {
    long term = appliedTerm;
    if (leads(term)) {
      acting.forEach(service -> service.onBatchApplied(term));
    }
  }

  /// Whether the node leads, and has applied the first entry of its term. Thread-safe.
  boolean isReadyLeader() {
    return leads(appliedTerm);
  }

  void onRoleChanged() {
    services.forEach(LeaderService::onRoleChanged);
  }

  void onMembershipChanged() {
    services.forEach(LeaderService::onMembershipChanged);
  }

  void start() {
    services.forEach(LeaderService::start);
  }

  void stop() {
    services.forEach(LeaderService::stop);
  }
}
