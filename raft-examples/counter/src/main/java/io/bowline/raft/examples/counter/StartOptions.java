package io.bowline.raft.examples.counter;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Membership;
import picocli.CommandLine.Option;

/**
 * Command-line options for a node's first start: create a new group, or join an existing one. With
 * neither option, the node resumes from its data directory.
 */
final class StartOptions {
  @Option(names = "--first", description = "Bootstraps a new group. Use it on every initial node.")
  private boolean first;

  @Option(names = "--join", description = "Waits to be added to an existing group.")
  private boolean join;

  /**
   * Opens the group as the options specify. A node that resumes uses its stored membership, and
   * takes only extra peer addresses from {@code nodes}.
   */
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
