package io.bowline.raft.testkit.simulation;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;

/** The names in a simulated world: its cluster, its groups, and each machine by its slot. */
public final class Names {
  public static final ClusterId CLUSTER = ClusterId.of("sim");
  public static final GroupId GROUP = GroupId.of("group");

  /** The second group of each host, in runs that have one. */
  public static final GroupId NEIGHBOUR = GroupId.of("neighbour");

  /** Of the group's files, on each machine. */
  public static final Path DIRECTORY = Path.of("/data/group");

  /** Of the second group's files. */
  public static final Path NEIGHBOURS_DIRECTORY = Path.of("/data/neighbour");

  private Names() {}

  /** The node in that slot. */
  public static NodeId id(int slot) {
    return NodeId.of("n" + (slot + 1));
  }

  /** Where it listens. */
  public static String address(int slot) {
    return address(id(slot));
  }

  /** Where that node listens. */
  public static String address(NodeId id) {
    return id + ":7000";
  }

  /** Another name of the same place, to which an operator may move it. */
  public static String alias(int slot) {
    return id(slot) + ".moved:7000";
  }

  /** The slot of that node. */
  public static int slot(NodeId id) {
    return Integer.parseInt(id.value(), 1, id.value().length(), 10) - 1;
  }
}
