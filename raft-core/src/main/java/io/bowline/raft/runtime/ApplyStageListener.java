package io.bowline.raft.runtime;

import org.jspecify.annotations.Nullable;

/** Tells the node what its state machine does, and draws the consequences. */
final class ApplyStageListener implements ApplyPipeline.Listener {
  private final NodeRuntime node;

  ApplyStageListener(NodeRuntime node) {
    this.node = node;
  }

  @Override
  public void applied() {
    if (node.health().awaitsApply()) {
      node.loop().wake();
    }
  }

  @Override
  public void stateLost(boolean lost) {
    node.stateLost(lost);
  }

  @Override
  public void applyFailed(String reason, @Nullable Throwable cause) {
    node.halt(reason, cause);
  }
}
