package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.Refusal;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Retires a node that learns that its directory was removed (identity 17): it says so, serves
 * nobody, and stops asking. It still answers who dials it, so that an operator who wants to add it
 * is told why not. Nothing of this is durable: after a start the first member tells it again.
 */
final class Retirement {
  private final NodeLoop loop;
  private final HealthWatch health;
  private final SharedParts shared;
  private final Alarm silence;
  private final NodeEnvironment environment;
  private final long lingerNanos;

  /** 0 while it is not known to be removed. */
  private volatile long index;

  /** For {@code lingerNanos} its connections stay: a leader's last words may be on them. */
  Retirement(NodeStages stages, SharedParts shared, NodeEnvironment environment, long lingerNanos) {
    this.loop = stages.loop;
    this.health = stages.health;
    this.shared = shared;
    this.environment = environment;
    this.lingerNanos = lingerNanos;
    this.silence = new Alarm(environment, loop::task, shared.peers::dialNobody);
  }

  /** The index that removed it. Any thread. */
  OptionalLong index() {
    long at = index;
    return at == 0 ? OptionalLong.empty() : OptionalLong.of(at);
  }

  /** Why it takes no call; null while it is not known to be removed. Any thread. */
  @Nullable Refusal refusal() {
    long at = index;
    return at == 0
        ? null
        : new Refusal.NotServed("this node was removed from the group at index " + at);
  }

  /** Raft stage, between two steps. */
  void removed(long at) {
    if (index == 0) {
      index = at;
      loop.post(new Input.Removed());
      shared.reports.removed(at);
      health.removed();
      silence.by(environment.nanoTime() + lingerNanos);
    }
  }

  /** Raft stage: the node ends. */
  void stop() {
    silence.cancel();
  }
}
