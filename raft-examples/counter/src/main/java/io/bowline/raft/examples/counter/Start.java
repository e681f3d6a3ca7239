package io.bowline.raft.examples.counter;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Membership;
import picocli.CommandLine.Option;

/** How a node comes to its group. Only its very first start is told; a later one resumes. */
final class Start {
  @Option(names = "--first", description = "All found the group together.")
  private boolean first;

  @Option(names = "--join", description = "It waits until the leader is told to add it.")
  private boolean join;

  /** To one that resumes the nodes say where else to look for its peers. */
  <C, R> RaftNode<C, R> open(GroupBuilder<C, R> group, Membership nodes) throws RaftException {
    if (first && join) {
      throw new IllegalArgumentException("--first founds a group, --join needs one: give one");
    }
    if (join) {
      return group.join();
    }
    return first ? group.bootstrapOrResume(nodes) : group.resume(nodes);
  }
}
