package io.bowline.raft.harness.groups;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.testkit.engine.Names;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Checks how autopilot places groups (autopilot.md rules 9 to 11).
///
/// - `ONE_GROUP_PER_NAME`: all replicas of a group have the same bootstrap ID.
/// - `DESTROYED_BY_PROOF`: a replica that has joined disappears only after its removal.
/// - `MOVES_ARE_PACED`: a host has unanswered invitations for at most two groups.
final class PlacementChecks {
  private static final long SECOND = 1_000_000_000L;
  private static final int MAX_MOVES = 2;

  /// An invitation counts as a move for 3 s, on a clock that may be fast.
  private static final long INVITATION_NANOS = 5 * SECOND / 2;

  private record Replica(int slot, GroupId group) {}

  /// An invitation is unanswered while its group has the same membership and leader.
  private record Invitation(long at, @Nullable Membership membership, int elections) {}

  /// The groups whose memberships one host has sent to another.
  final Set<GroupId> reportedGroups = new TreeSet<>();

  private final MultiGroupCluster cluster;
  private final Map<Replica, Incarnation> joined = new HashMap<>();
  private final Map<Replica, Invitation> invitations = new HashMap<>();

  PlacementChecks(MultiGroupCluster cluster) {
    this.cluster = cluster;
    inspectDirectories();
  }

  private void inspectDirectories() {
    for (SimulatedHost host : cluster.hosts) {
      SimulatedHost.Running running = host.running();
      if (running != null && running.directory != null) {
        cluster.groups.values().forEach(group -> inspect(host, group));
      }
    }
    cluster.after(SECOND / 10, "inspect the directories", this::inspectDirectories);
  }

  private void inspect(SimulatedHost host, ReferenceGroup group) {
    Replica key = new Replica(host.slot, group.id);
    Identity stored = host.identity(group.id);
    Incarnation before = joined.remove(key);
    if (group.isBeingRecreated) {
      return;
    }
    if (before != null && (stored == null || !stored.incarnation().equals(before))) {
      require(group.removed.contains(before), "DESTROYED_BY_PROOF", key, "was never removed");
      cluster.simulation.marks().hit(MultiGroupCoverage.REMOVED_REPLICA_DESTROYED);
    }
    if (stored != null && stored.founding().isComplete()) {
      joined.put(key, stored.incarnation());
      group.bootstrapId = group.bootstrapId == null ? stored.founding().id() : group.bootstrapId;
      require(
          Objects.equals(group.bootstrapId, stored.founding().id()),
          "ONE_GROUP_PER_NAME",
          key,
          "has a second bootstrap ID");
    }
  }

  void onWiped(int slot) {
    joined.keySet().removeIf(replica -> replica.slot() == slot);
  }

  void onInvitation(int slot, ReferenceGroup group) {
    Replica key = new Replica(slot, group.id);
    Invitation now =
        new Invitation(
            cluster.simulation.now(),
            cluster.hosts.get(slot).membership(group.id),
            group.elections());
    // A move that is under way, perhaps from an earlier leader, may go on regardless of the limit.
    Invitation last = invitations.get(key);
    if ((last != null && now.at() - last.at() < 2 * INVITATION_NANOS)
        || now.membership() == null
        || now.membership().members().stream().anyMatch(one -> one.role() != Member.Role.VOTER)) {
      invitations.put(key, new Invitation(now.at(), null, -1));
      return;
    }
    invitations.put(key, now);
    long moves = cluster.groups.values().stream().filter(one -> isUnanswered(slot, one)).count();
    require(moves <= MAX_MOVES, "MOVES_ARE_PACED", key, "starts its host's move number " + moves);
  }

  private boolean isUnanswered(int slot, ReferenceGroup group) {
    Invitation sent = invitations.get(new Replica(slot, group.id));
    return sent != null
        && cluster.simulation.now() - sent.at() < INVITATION_NANOS
        && sent.elections() == group.elections()
        && cluster.leaders(group).contains(slot)
        && Objects.equals(sent.membership(), cluster.hosts.get(slot).membership(group.id));
  }

  private void require(boolean holds, String check, Replica replica, String problem) {
    if (!holds) {
      throw cluster.simulation.failure(
          check,
          "the replica of " + replica.group() + " on " + Names.id(replica.slot()) + " " + problem);
    }
  }
}
