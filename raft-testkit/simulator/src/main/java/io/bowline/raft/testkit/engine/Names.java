package io.bowline.raft.testkit.engine;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.util.Collection;

/// The IDs, addresses and paths used in simulations. Node names derive from the machine's
/// zero-based index, its slot.
public final class Names {
  public static final ClusterId CLUSTER = ClusterId.of("sim");
  public static final GroupId GROUP = GroupId.of("group");

  /// The ID of a second Raft group that some runs place on the same hosts as the group under test.
  public static final GroupId NEIGHBOUR = GroupId.of("neighbour");

  /// The parent of the data directories, which must exist under autopilot.
  public static final Path VOLUME = Path.of("/data");

  /// The data directory of the Raft group under test, on each machine.
  public static final Path DIRECTORY = Path.of("/data/group");

  /// The data directory of the second Raft group that some runs add to each machine.
  public static final Path NEIGHBOURS_DIRECTORY = Path.of("/data/neighbour");

  private Names() {}

  /// Returns the node ID for a machine index: `n1` for 0, and so on.
  public static NodeId id(int slot) {
    return NodeId.of("n" + (slot + 1));
  }

  /// Returns the address of the node on the machine with the given index.
  public static String address(int slot) {
    return address(id(slot));
  }

  /// Returns the address of a node.
  public static String address(NodeId id) {
    return id + ":7000";
  }

  /// Returns autopilot's list of the given hosts.
  public static String hostList(Collection<NodeId> ids) {
    return String.join("\n", ids.stream().map(id -> id + "=" + address(id)).toList());
  }

  /// Returns a second address of the same machine, used to test address changes.
  public static String alias(int slot) {
    return id(slot) + ".moved:7000";
  }

  /// Returns the zero-based index of the node's machine: 0 for `n1`, and so on.
  public static int slot(NodeId id) {
    return Integer.parseInt(id.value(), 1, id.value().length(), 10) - 1;
  }
}
