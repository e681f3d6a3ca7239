package io.bowline.raft.testkit.groups;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One group as it must be, outside all hosts: its log, its leaders, and what callers were told. */
final class ReferenceGroup {
  final GroupId id;

  /** Of its members; while one moves, of both. */
  final List<Integer> slots;

  /** Of commands that any replica has applied, the hash behind each. */
  private final List<Long> hashes = new ArrayList<>();

  private final Map<Long, Integer> leaders = new TreeMap<>();
  private final Simulation simulation;
  private long told;

  /** From when it is destroyed until its successor is made. */
  boolean isGoing;

  /** Known once a call was answered. */
  @Nullable FoundingId founding;

  /** Whether the last thing that it has said was about a rest. */
  boolean rests;

  ReferenceGroup(Simulation simulation, GroupId id, List<Integer> slots) {
    this.simulation = simulation;
    this.id = id;
    this.slots = new ArrayList<>(slots);
  }

  Membership initial() {
    return Membership.of(
        slots.stream()
            .map(slot -> Member.voter(Names.id(slot), Names.address(slot)))
            .toArray(Member[]::new));
  }

  long applied() {
    return hashes.size();
  }

  /** That were won. */
  int elections() {
    return leaders.size();
  }

  long told() {
    return told;
  }

  /** Raft paper, Figure 3: State Machine Safety, over all lives of all replicas. */
  void applied(int slot, long count, long hash) {
    if (count == hashes.size() + 1) {
      hashes.add(hash);
    } else if (count > hashes.size() || (count > 0 && hashes.get((int) count - 1) != hash)) {
      throw simulation.failure(
          "GROUP_SAME_LOG",
          Names.id(slot) + " has another state of " + id + " behind command " + count);
    }
  }

  void leads(int slot, long term) {
    if (leaders.putIfAbsent(term, slot) != null) {
      throw simulation.failure(
          "GROUP_ONE_LEADER",
          Names.id(slot) + " is the second leader of " + id + " in term " + term);
    }
  }

  /** A call that began when so much had been told has seen that count. */
  void answered(long least, Outcome.Committed<Long> outcome) {
    if (outcome.reply() < least) {
      throw simulation.failure(
          "GROUP_LINEARIZABLE",
          id + " answers " + outcome.reply() + " where " + least + " is the least");
    }
    founding = outcome.founding();
    told = Math.max(told, outcome.reply());
  }
}
