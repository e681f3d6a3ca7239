package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.RaftStorage;
import org.jspecify.annotations.Nullable;

/** Tells the node what its state machine does, and draws the consequences. */
final class ApplyStageListener implements ApplyPipeline.Listener {
  private final NodeRuntime node;
  private final RaftStorage storage;

  ApplyStageListener(NodeRuntime node, RaftStorage storage) {
    this.storage = storage;
    this.node = node;
  }

  @Override
  public void applied() {
    if (node.health().awaitsApply() || node.farewell.awaitsApply()) {
      node.loop().wake();
    }
  }

  /** durability P6: a node that has nobody to ask must not go on. */
  @Override
  public void stateLost(boolean lost) {
    node.loop().post(new Input.StateLost(lost));
    if (lost && node.membership().members().size() == 1 && storage.remembered().isEmpty()) {
      String reason =
          "no snapshot is whole, and it is the only member: see docs/operations/damaged-log.md";
      node.halt(reason, new StorageException(reason));
    } else if (lost) {
      node.reports()
          .warn(
              "no snapshot of this node is whole, and its log begins later: it waits for a leader's");
    }
  }

  @Override
  public void applyFailed(String reason, @Nullable Throwable cause) {
    node.halt(reason, cause);
  }
}
