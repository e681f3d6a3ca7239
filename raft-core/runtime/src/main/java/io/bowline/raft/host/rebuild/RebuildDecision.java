package io.bowline.raft.host.rebuild;

import io.bowline.raft.host.rebuild.MembershipPoll.GroupReport;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.common.LostReplica;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Whether a corrupt directory may be set aside (identity.md rule 21). Every group in it must have
/// at least three voters, and a leader that has just reached a quorum without this replica. Such a
/// leader has every committed entry, and can commit the replacement.
///
/// @param replicas the members to replace; empty if there is an obstacle
/// @param obstacle why the directory must stay as it is, or null if it may be set aside
public record RebuildDecision(List<LostReplica> replicas, @Nullable String obstacle) {
  private static final int MIN_VOTERS = 3;

  /// The contents of a corrupt directory, as far as its files still show.
  ///
  /// @param owns recognizes the directory's incarnations, even those that its files no longer show
  /// @param replicas the replicas that peers must account for, each with a name for messages
  /// @param isComplete false if the damage may hide a replica, so that the old files must be kept
  public record Contents(
      Predicate<Incarnation> owns, Map<Incarnation, String> replicas, boolean isComplete) {
    /// Adds the replicas that an unfinished earlier rebuild of the directory was replacing. They
    /// stand in for their successors, which hold nothing unless the same peers list them as
    /// members.
    public Contents including(List<LostReplica> earlier) {
      Map<Incarnation, String> all = new LinkedHashMap<>(replicas);
      Map<Incarnation, String> replaced = new LinkedHashMap<>();
      earlier.forEach(lost -> replaced.put(lost.incarnation(), "group '" + lost.group() + "'"));
      all.values().removeAll(Set.copyOf(replaced.values()));
      all.putAll(replaced);
      return new Contents(owns.or(all::containsKey), all, isComplete);
    }
  }

  /// Decides from the reports that have arrived so far.
  ///
  /// @param hasAutopilot whether a removed replica of a placed group gets an empty successor too.
  ///   Autopilot destroys the successor, which makes the application delete the old database
  public static RebuildDecision of(
      NodeId self, Contents contents, MembershipPoll poll, boolean hasAutopilot) {
    if (!poll.isComplete()) {
      return blockedBy(
          "the peers have not answered. A group needs at least three voters, and rebuildFromPeers"
              + " on all its hosts");
    }
    List<LostReplica> lost = new ArrayList<>();
    Map<Incarnation, String> unreported = new LinkedHashMap<>(contents.replicas());
    for (Map.Entry<GroupId, GroupReport> entry : poll.reports().entrySet()) {
      GroupId group = entry.getKey();
      Membership membership = entry.getValue().membership();
      boolean destroys = hasAutopilot && poll.isPlaced(group) && entry.getValue().hasQuorum();
      for (var removal : membership.removed()) {
        if (unreported.remove(removal.incarnation()) != null && destroys) {
          lost.add(new LostReplica(group, removal.incarnation()));
        }
      }
      for (Member member : membership.members()) {
        Incarnation incarnation = member.incarnation();
        if (incarnation == null
            || !member.id().equals(self)
            || !contents.owns().test(incarnation)) {
          continue;
        }
        if (membership.members().stream().filter(one -> one.role().votes()).count() < MIN_VOTERS) {
          return blockedBy("group '" + group + "' has fewer than three voters");
        }
        if (!entry.getValue().hasQuorum()) {
          return blockedBy("group '" + group + "' has no leader with a quorum of the other voters");
        }
        unreported.remove(incarnation);
        lost.add(new LostReplica(group, incarnation));
      }
    }
    if (!unreported.isEmpty()) {
      return blockedBy(
          "no peer knows "
              + unreported.values().iterator().next()
              + ", so this directory may hold its only copy");
    }
    return lost.isEmpty()
        ? blockedBy("no group lists a replica in this directory as a member")
        : new RebuildDecision(lost, null);
  }

  /// Decides whether the replica of the polled group may replace a database that cannot open.
  static RebuildDecision ofDatabase(NodeId self, MembershipPoll poll, long healingIndex) {
    // Any incarnation will do, because only a member receives the snapshot that deletes the files.
    RebuildDecision decision = of(self, new Contents(_ -> true, Map.of(), true), poll, false);
    return decision.obstacle() != null || healingIndex > 0
        ? decision
        : blockedBy(
            "fewer than a majority of the voters serve and are neither damaged nor drained");
  }

  private static RebuildDecision blockedBy(String obstacle) {
    return new RebuildDecision(List.of(), obstacle);
  }
}
