package io.bowline.raft.runtime;

import io.bowline.raft.core.Directory;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupWord;
import org.jspecify.annotations.Nullable;

/**
 * Tells the node the results of its founding and its handshakes, and keeps how far the founding is.
 */
final class GreetingStageListener implements GreetingStage.Listener {
  private final NodeRuntime node;
  private final NodeMetrics metrics;
  private final Levels levels;
  private final boolean beatsRarely;
  private volatile FoundingStatus status;

  GreetingStageListener(NodeRuntime node, SharedParts shared, FoundingStatus status) {
    this.node = node;
    this.metrics = shared.metrics;
    this.levels = shared.levels;
    this.beatsRarely = shared.beatsRarely;
    this.status = status;
  }

  /** As it was told last. Any thread. */
  FoundingStatus status() {
    return status;
  }

  @Override
  public void founded(Membership record) {
    if (!node.isEnded()) {
      node.reports().founded(record);
      node.begin(record);
    }
  }

  @Override
  public void met(NodeId id, @Nullable DirectoryState theirs) {
    if (!node.isEnded()) {
      node.reports().met(id, theirs == null ? null : theirs.incarnation(), node.membership());
      node.loop().post(toCore(id, theirs));
    }
  }

  @Override
  public void removed(long index) {
    node.removed(index);
  }

  @Override
  public void tooOld(NodeId witness, GroupWord.TooOld word) {
    String group = "the group, as " + witness + " says,";
    String lack = levels.lack(word.featureLevel(), word.applicationLevel(), group);
    if (lack != null) {
      node.halt(lack, null);
    }
  }

  /** What the core has to know of that directory. */
  static Input toCore(NodeId id, @Nullable DirectoryState theirs) {
    return new Input.Met(
        id,
        theirs == null
            ? null
            : new Directory(
                theirs.incarnation(), theirs.featureLevel(), theirs.applicationLevel()));
  }

  @Override
  public void connected(Peer peer, boolean forEntries) {
    if (!node.isEnded() && (forEntries || beatsRarely)) {
      node.loop().post(new Input.Connected(peer));
    }
  }

  @Override
  public void founding(FoundingStatus now) {
    status = now;
    metrics.set("bowline.founding.complete", now.state() == Founding.State.COMPLETE ? 1 : 0);
  }

  @Override
  public void mustEnd(String reason, Throwable cause) {
    node.halt(reason, cause);
  }
}
