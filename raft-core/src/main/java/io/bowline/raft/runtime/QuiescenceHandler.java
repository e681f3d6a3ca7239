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

/**
 * Moves a node into and out of quiescence. While the node is quiescent, the host monitors its peers
 * and gives its share of the cache budget to other groups.
 *
 * <p>Owned by the Raft stage.
 */
final class QuiescenceHandler {
  private final NodeSetup setup;
  private final TailCache tail;
  private final NodeObserver observer;
  private final Consumer<Input> raftStage;
  private QuiescentGroups.@Nullable Registration registration;
  private List<Peer> peers = List.of();
  private boolean usesCacheBudget;
  private long quiescenceCount;

  /** {@code raftStage} queues an input for the core, from any thread. */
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
        Objects.requireNonNull(setup.hostResources())
            .quiescentGroups()
            .register(
                setup.group(), effect, setup.core(), () -> raftStage.accept(new Input.Unquiesce()));
  }

  /** Marks the node as active, at startup and after each period of quiescence. */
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
    HostResources resources = setup.hostResources();
    if (resources != null && uses != usesCacheBudget) {
      usesCacheBudget = uses;
      resources.caches().addActiveGroups(uses ? 1 : -1);
    }
  }

  boolean isQuiescent() {
    return registration != null;
  }

  /**
   * Returns the last contact with each peer as core inputs, or an empty list if the node is active.
   */
  List<Input.CoalescedHeartbeat> peerContacts() {
    QuiescentGroups.Registration current = registration;
    return current == null
        ? List.of()
        : peers.stream()
            .map(
                member ->
                    new Input.CoalescedHeartbeat(member.id(), current.lastContactNanos(member)))
            .toList();
  }
}
