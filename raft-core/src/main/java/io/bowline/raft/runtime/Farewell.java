package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;

/**
 * The last steps of a leader that is closed (protocol 28): it says that it does not serve, hands
 * over, and follows its successor until its own callers are answered and its clients have gone
 * there. Nothing of that takes longer than an election timeout and a quarter.
 */
final class Farewell {
  private final NodeStages stages;
  private final SharedParts shared;
  private final NodeEnvironment environment;
  private final NodeId self;
  private final long timeoutNanos;
  private final Runnable end;
  private final Alarm patience;
  private volatile boolean isAsked;

  /** The raft stage's. */
  private boolean hasBegun;

  private boolean isOver;

  /** {@code end} ends the node. */
  Farewell(NodeStages stages, SharedParts shared, NodeSetup setup, Runnable end) {
    this.stages = stages;
    this.shared = shared;
    this.environment = setup.world();
    this.self = setup.core().self();
    this.timeoutNanos = setup.core().electionTimeoutNanos();
    this.end = end;
    this.patience = new Alarm(environment, stages.loop::task, end);
  }

  /** Ends the node within so long; at once if it has nothing to hand over. Any thread. */
  void begin(long withinNanos) {
    if (withinNanos <= 0 || !(isAsked || leadsOthers())) {
      end.run();
      return;
    }
    isAsked = true;
    long deadline = environment.nanoTime() + Math.min(withinNanos, timeoutNanos + timeoutNanos / 4);
    stages.loop.task(() -> handOver(deadline));
  }

  private boolean leadsOthers() {
    return leads()
        && shared.peers.membership().members().stream()
            .anyMatch(member -> member.role().votes() && !member.id().equals(self));
  }

  private boolean leads() {
    return shared.reports.view().role() == NodeRole.LEADER;
  }

  private void handOver(long deadline) {
    if (isOver) {
      return;
    }
    patience.by(deadline);
    if (!hasBegun) {
      hasBegun = true;
      stages.health.end(); // nobody new is sent here
      boolean unused = stages.loop.decide(new Input.Transfer(0, null));
    }
  }

  /** Whether the raft stage must have a turn when something was applied. Any thread. */
  boolean awaitsApply() {
    return isAsked;
  }

  /** Raft stage, after each turn. Without a successor what is pending would wait in vain. */
  void look(long now) {
    if (!hasBegun || shared.held.isInUse()) {
      return;
    }
    if (leads() || shared.reports.view().leader() == null) {
      end.run();
    } else if (!shared.pending.isEmpty()) {
      patience.by(now + timeoutNanos / 4);
    } else if (shared.news.hasAudience()) {
      // A client that is told who leads goes there at once. One that finds its connection gone
      // pauses and guesses, and meets a successor that is busy with the loss of a peer.
      patience.by(now + timeoutNanos / 10);
    } else {
      end.run();
    }
  }

  /** Raft stage: the node ends. */
  void stop() {
    isOver = true;
    isAsked = false;
    patience.cancel();
  }
}
