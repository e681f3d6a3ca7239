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
 * A node's rest: while it lasts the host keeps watch, and has the node's cache back. Raft stage.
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

  /** {@code raftStage} has the core stepped, from any thread. */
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

  /** The node is awake: at its start, and behind each rest. */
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

  /** What the core has not heard while it rested. */
  List<Input.Heard> heard() {
    QuiescentGroups.Stay watch = stay;
    return watch == null
        ? List.of()
        : with.stream()
            .map(member -> new Input.Heard(member.id(), watch.heardNanos(member)))
            .toList();
  }
}
