package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// The group's membership history, built from the bootstrap record and all membership entries sent
/// or written. It determines which replicas' votes and acknowledgements count (identity.md rule
/// 13).
public final class ReferenceMembershipHistory {
  /// A committed membership.
  ///
  /// @param index the index of its entry; 0 for the bootstrap record
  /// @param since when a leader first reported it as committed
  public record Committed(long index, Membership membership, long since) {}

  private final Simulation simulation;
  private final LogTermModel log;

  /// All membership entries seen, by index and term. At most one per index commits.
  private final TreeMap<EntryId, Membership> written =
      new TreeMap<>(Comparator.comparingLong(EntryId::index).thenComparingLong(EntryId::term));

  private final List<Committed> history = new ArrayList<>();
  private final List<Consumer<MembershipAt>> watchers = new ArrayList<>();

  /// Creates a history that follows the given committed log.
  public ReferenceMembershipHistory(Simulation simulation, LogTermModel log) {
    this.simulation = simulation;
    this.log = log;
  }

  /// Registers a listener that is called once for each new membership entry.
  public void watch(Consumer<MembershipAt> watcher) {
    watchers.add(watcher);
  }

  public void unwatch(Consumer<MembershipAt> watcher) {
    watchers.remove(watcher);
  }

  /// Records that a replica has completed bootstrap, with `record` as the group's initial
  /// membership (identity.md rule 4).
  public void onBootstrapped(Membership record) {
    if (!record.equals(bootstrapRecord())) {
      history.clear();
      history.add(new Committed(0, record, simulation.now()));
    }
  }

  /// Returns the group's initial membership, or null if no replica has completed bootstrap yet.
  public @Nullable Membership bootstrapRecord() {
    return history.isEmpty() ? null : history.getFirst().membership();
  }

  /// Records a membership entry that a node sent or wrote.
  public void written(EntryId id, Membership membership) {
    if (written.putIfAbsent(id, membership) == null) {
      List.copyOf(watchers).forEach(watcher -> watcher.accept(new MembershipAt(id, membership)));
    }
  }

  /// Records the memberships committed since the previous commit index, `before`.
  public void committed(long before) {
    for (MembershipAt at : inLog(log, before, log.last())) {
      history.add(new Committed(at.id().index(), at.membership(), simulation.now()));
    }
  }

  /// Returns the latest committed membership, or null before bootstrap.
  public @Nullable Membership committed() {
    return history.isEmpty() ? null : history.getLast().membership();
  }

  /// Returns the latest committed group settings, or `initial` before bootstrap.
  public GroupSettings settings(GroupSettings initial) {
    Membership now = committed();
    return now == null ? initial : now.settings();
  }

  /// Returns all committed memberships, oldest first.
  public List<Committed> history() {
    return Collections.unmodifiableList(history);
  }

  /// Returns the log's memberships after the first index and up to the second, oldest first.
  public List<MembershipAt> inLog(LogTermModel nodeLog, long afterIndex, long upTo) {
    return between(afterIndex, upTo, id -> nodeLog.contains(id.index(), id.term()));
  }

  /// Returns the memberships before the entry in its leader's log, including those that the leader
  /// has sent but not yet written.
  public List<MembershipAt> before(EntryId entry, LogTermModel leaders) {
    return between(
        0,
        entry.index() - 1,
        id -> id.term() == entry.term() || leaders.contains(id.index(), id.term()));
  }

  /// Returns the memberships in any log after the first index and up to the second.
  public List<MembershipAt> all(long afterIndex, long upTo) {
    return upTo < afterIndex ? List.of() : between(afterIndex, upTo, _ -> true);
  }

  /// Returns the uncommitted memberships that can still commit.
  public List<MembershipAt> pending() {
    return between(log.last(), Long.MAX_VALUE - 1, id -> id.term() >= log.lastTerm());
  }

  private List<MembershipAt> between(long afterIndex, long upTo, Predicate<EntryId> filter) {
    List<MembershipAt> found = new ArrayList<>();
    written
        .subMap(new EntryId(afterIndex + 1, 0), new EntryId(upTo + 1, 0))
        .forEach((id, membership) -> {
          if (filter.test(id)) {
            found.add(new MembershipAt(id, membership));
          }
        });
    return found;
  }

  /// Returns the last membership in the log up to index `upTo`, or the group's initial membership
  /// if there is none. Returns null before bootstrap.
  public @Nullable Membership effectiveAt(LogTermModel nodeLog, long upTo) {
    for (Map.Entry<EntryId, Membership> one : written.descendingMap().entrySet()) {
      EntryId id = one.getKey();
      if (id.index() <= upTo && nodeLog.contains(id.index(), id.term())) {
        return one.getValue();
      }
    }
    return bootstrapRecord();
  }

  /// Returns the membership that was committed at the given time, all later committed ones, and all
  /// pending ones.
  public List<Membership> since(long time) {
    List<Membership> all = new ArrayList<>();
    pending().forEach(at -> all.add(at.membership()));
    for (int at = history.size() - 1; at >= 0; at--) {
      all.add(history.get(at).membership());
      if (history.get(at).since() < time) {
        break;
      }
    }
    return all;
  }

  /// Whether no change is in progress: the committed membership is not joint and none is pending.
  public boolean isStable() {
    Membership now = committed();
    return now == null || (!now.isJoint() && pending().isEmpty());
  }

  /// Returns the minimum of a setting over the initial settings and all membership entries.
  public long minSetting(GroupSettings initial, ToLongFunction<GroupSettings> bound) {
    return written.values().stream()
        .map(Membership::settings)
        .mapToLong(bound)
        .reduce(bound.applyAsLong(initial), Math::min);
  }

  /// Whether any membership entry ever sent or written contains the replica.
  public boolean wasEverMember(Peer replica) {
    return written.values().stream()
        .anyMatch(membership -> ReferenceQuorum.contains(membership, replica));
  }

  /// Returns the index of the committed entry that removed the replica, or 0 if there is none.
  public long removedAt(Peer replica) {
    for (int at = 1; at < history.size(); at++) {
      if (ReferenceQuorum.contains(history.get(at - 1).membership(), replica)
          && history.get(at).membership().removedAt(replica.incarnation()).isPresent()) {
        return history.get(at).index();
      }
    }
    return 0;
  }

  /// Whether the committed membership records a data directory ID (incarnation) for every member.
  public boolean all() {
    Membership now = committed();
    return now != null && now.members().stream().allMatch(member -> member.peer() != null);
  }
}
