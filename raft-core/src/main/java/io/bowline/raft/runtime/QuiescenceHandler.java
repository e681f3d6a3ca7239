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
  private QuiescentGroups.@Nullable Stay stay;
  private List<Peer> with = List.of();
  private boolean borrows;
  private long rests;

  /** {@code raftStage} queues an input for the core, from any thread. */
  QuiescenceHandler(
      NodeSetup setup, TailCache tail, NodeObserver observer, Consumer<Input> raftStage) {
    this.setup = setup;
    this.tail = tail;
    this.observer = observer;
    this.raftStage = raftStage;
  }

  void begin(Effect.Rests rest) {
    stop();
    tail.forget();
    with = rest.with();
    observer.setQuiescencePeriod(++rests);
    stay =
        Objects.requireNonNull(setup.sharing())
            .resting()
            .enter(setup.group(), rest, setup.core(), () -> raftStage.accept(new Input.Stir()));
  }

  /** Marks the node as active, at startup and after each period of quiescence. */
  void end() {
    leave();
    borrow(true);
  }

  void stop() {
    leave();
    borrow(false);
  }

  private void leave() {
    if (stay != null) {
      stay.leave();
      stay = null;
      observer.setQuiescencePeriod(0);
    }
  }

  private void borrow(boolean now) {
    HostResources sharing = setup.sharing();
    if (sharing != null && now != borrows) {
      borrows = now;
      sharing.caches().borrowers(now ? 1 : -1);
    }
  }

  boolean lasts() {
    return stay != null;
  }

  /**
   * Returns the last contact with each peer as core inputs, or an empty list if the node is active.
   */
  List<Input.Heard> heard() {
    QuiescentGroups.Stay watch = stay;
    return watch == null
        ? List.of()
        : with.stream()
            .map(member -> new Input.Heard(member.id(), watch.heardNanos(member)))
            .toList();
  }
}
