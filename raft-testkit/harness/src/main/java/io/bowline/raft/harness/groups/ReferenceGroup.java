package io.bowline.raft.harness.groups;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The reference model of one group, kept outside all hosts: its applied commands, its leaders and
/// the results returned to callers.
final class ReferenceGroup {
  final GroupId id;

  /// The indexes of the hosts that hold the group's replicas. While a replica is being moved, this
  /// includes both its old and its new host.
  final List<Integer> slots;

  /// The replicas that any membership has listed as removed.
  final Set<Incarnation> removed = new HashSet<>();

  /// The state hash after each command that any replica has applied.
  private final List<Long> hashes = new ArrayList<>();

  private final Map<Long, Integer> leaders = new TreeMap<>();
  private final Simulation simulation;
  private final int featureLevel;
  private long acknowledged;

  /// True from the start of the group's destruction until it has been recreated.
  boolean isBeingRecreated;

  /// The ID that distinguishes this group from destroyed groups of the same name. It is taken from
  /// a successful call's outcome, and is null until then.
  @Nullable FoundingId bootstrapId;

  /// Whether the group's latest message was a request or reply to quiesce (stop heartbeats while
  /// idle).
  boolean quiesced;

  ReferenceGroup(Simulation simulation, GroupId id, List<Integer> slots) {
    this.simulation = simulation;
    this.id = id;
    this.featureLevel =
        ClusterSettings.drawFeatureLevel(simulation.random("feature level of " + id));
    this.slots = new ArrayList<>(slots);
  }

  Membership initial() {
    return Membership.of(
            slots.stream()
                .map(slot -> Member.voter(Names.id(slot), Names.address(slot)))
                .toArray(Member[]::new))
        .withFeatureLevel(featureLevel);
  }

  long applied() {
    return hashes.size();
  }

  /// Returns the number of elections won.
  int elections() {
    return leaders.size();
  }

  long acknowledged() {
    return acknowledged;
  }

  /// Checks State Machine Safety across all replicas and restarts (Raft paper, Figure 3).
  void applied(int slot, long count, long hash) {
    if (count == hashes.size() + 1) {
      hashes.add(hash);
    } else if (count > hashes.size() || (count > 0 && hashes.get((int) count - 1) != hash)) {
      throw simulation.failure(
          "GROUP_SAME_LOG",
          Names.id(slot) + " has a divergent state for " + id + " after command " + count);
    }
  }

  void recordLeader(int slot, long term) {
    if (leaders.putIfAbsent(term, slot) != null) {
      throw simulation.failure(
          "GROUP_ONE_LEADER",
          Names.id(slot) + " is the second leader of " + id + " in term " + term);
    }
  }

  /// Checks that a reply, which is the number of commands applied, is not stale. `minCount` is the
  /// lowest count consistent with the calls that completed before this one began.
  void checkReply(long minCount, Outcome.Committed<Long> outcome) {
    if (outcome.reply() < minCount) {
      throw simulation.failure(
          "GROUP_LINEARIZABLE",
          "stale reply: "
              + id
              + " returned the command count "
              + outcome.reply()
              + ", expected at least "
              + minCount);
    }
    bootstrapId = outcome.founding();
    acknowledged = Math.max(acknowledged, outcome.reply());
  }
}
