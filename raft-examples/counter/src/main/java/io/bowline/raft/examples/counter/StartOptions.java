package io.bowline.raft.examples.counter;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Membership;
import picocli.CommandLine.Option;

/** Options that select bootstrap or join on a node's first start. The default is to resume. */
final class StartOptions {
  @Option(names = "--first", description = "Bootstraps a new group. Use it on every initial node.")
  private boolean first;

  @Option(names = "--join", description = "Waits to be added to an existing group.")
  private boolean join;

  /** Opens the group. When resuming, {@code nodes} only supplies extra addresses for peers. */
  <C, R> RaftNode<C, R> open(GroupBuilder<C, R> group, Membership nodes) throws RaftException {
    if (first && join) {
      throw new IllegalArgumentException(
          "use either --first (create a group) or --join (join an existing group), not both");
    }
    if (join) {
      return group.join();
    }
    return first ? group.bootstrapOrResume(nodes) : group.resume(nodes);
  }
}
