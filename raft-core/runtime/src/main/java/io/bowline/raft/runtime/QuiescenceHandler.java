package io.bowline.raft.runtime;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.observe.NodeObserver;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Moves a node into and out of quiescence, the state in which an idle group stops its heartbeats
/// and timers. Meanwhile the host checks on the node's behalf that its peers are alive, and other
/// groups may use its log cache memory.
///
/// Owned by the Raft stage.
final class QuiescenceHandler {
  private final NodeSetup setup;
  private final TailCache tail;
  private final NodeObserver observer;
  private final Consumer<Input> raftStage;
  private QuiescentGroups.@Nullable Registration registration;
  private List<Peer> peers = List.of();
  private boolean usesCacheBudget;
  private long quiescenceCount;

  /// Creates the handler. `raftStage` queues an input for the Raft core, and may be called from any
  /// thread.
  QuiescenceHandler(
      NodeSetup setup, TailCache tail, NodeObserver observer, Consumer<Input> raftStage) {
    this.setup = setup;
    this.tail = tail;
    this.observer = observer;
    this.raftStage = raftStage;
  }

  void quiesce(Effect.Quiesced effect) {
    stop();
    tail.reset();
    peers = effect.with();
    observer.setQuiescencePeriod(++quiescenceCount);
    registration =
        Objects.requireNonNull(setup.host().resources())
            .quiescentGroups()
            .register(
                setup.group(), effect, setup.core(), () -> raftStage.accept(new Input.Unquiesce()));
  }

  /// Marks the node as active, at startup and after each period of quiescence.
  void wake() {
    unregister();
    setUsesCacheBudget(true);
  }

  void stop() {
    unregister();
    setUsesCacheBudget(false);
  }

  private void unregister() {
    if (registration != null) {
      registration.unregister();
      registration = null;
      observer.setQuiescencePeriod(0);
    }
  }

  private void setUsesCacheBudget(boolean uses) {
    HostResources resources = setup.host().resources();
    if (resources != null && uses != usesCacheBudget) {
      usesCacheBudget = uses;
      resources.caches().addActiveGroups(uses ? 1 : -1);
    }
  }

  boolean isQuiescent() {
    return registration != null;
  }

  /// Returns inputs that tell the Raft core when the host last heard from each peer of this idle
  /// group. The list is empty if the group is active and exchanges its own heartbeats.
  List<Input.CoalescedHeartbeat> peerContacts() {
    QuiescentGroups.Registration current = registration;
    return current == null
        ? List.of()
        : peers.stream()
            .map(member ->
                new Input.CoalescedHeartbeat(member.id(), current.lastContactNanos(member)))
            .toList();
  }
}
