package io.bowline.raft.examples.counter;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Membership;
import picocli.CommandLine.Option;

/// Command-line options that choose how a node starts: under autopilot, by creating a group, or by
/// joining one. With none of them, the node resumes from its data directory.
final class StartOptions {
  @Option(names = "--hosts", description = "Runs under autopilot, with these ID=HOST:PORT.")
  String hosts = "";

  @Option(
      names = "--first",
      description = "Bootstraps a new group. Use it once on every initial node.")
  private boolean first;

  @Option(names = "--join", description = "Waits to be added to an existing group.")
  private boolean join;

  /// Opens the group as the options specify. A node that resumes uses its stored membership, and
  /// takes only extra peer addresses from `nodes`.
  <C, R> RaftNode<C, R> open(GroupBuilder<C, R> group, Membership nodes) throws RaftException {
    if ((first && join) || ((first || join) && !hosts.isEmpty())) {
      throw new IllegalArgumentException("use only one of --hosts, --first and --join");
    } else if (!hosts.isEmpty()) {
      return group.open();
    } else if (join) {
      return group.join();
    }
    return first ? group.bootstrap(nodes) : group.resume(nodes);
  }
}
