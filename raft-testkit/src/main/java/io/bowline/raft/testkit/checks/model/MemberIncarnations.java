package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.testkit.simulation.Simulation;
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

/**
 * The members whose votes and acknowledgements count: the directories that the founding record
 * names, and then those of the memberships in the log (identity 13). All of it is read from the
 * entries that are sent or written.
 */
public final class MemberIncarnations {
  /**
   * A membership that is committed.
   *
   * @param index of its entry; 0 for the founding record
   * @param since when the first leader has said so
   */
  public record Committed(long index, Membership membership, long since) {}

  private final Simulation simulation;
  private final LogTermModel log;

  /** Every one that some node has, by index and term: only one of an index is ever committed. */
  private final TreeMap<EntryId, Membership> written =
      new TreeMap<>(Comparator.comparingLong(EntryId::index).thenComparingLong(EntryId::term));

  private final List<Committed> history = new ArrayList<>();
  private final List<Consumer<MembershipAt>> watchers = new ArrayList<>();

  /** Beside the log of what is committed. */
  public MemberIncarnations(Simulation simulation, LogTermModel log) {
    this.simulation = simulation;
    this.log = log;
  }

  /** It is told of each membership entry when that is seen for the first time. */
  public void watch(Consumer<MembershipAt> watcher) {
    watchers.add(watcher);
  }

  public void unwatch(Consumer<MembershipAt> watcher) {
    watchers.remove(watcher);
  }

  /** A directory is complete under that record (identity 4). */
  public void founded(Membership record) {
    if (!record.equals(founding())) {
      history.clear();
      history.add(new Committed(0, record, simulation.now()));
    }
  }

  /** The record that some directory is complete under; null before there is one. */
  public @Nullable Membership founding() {
    return history.isEmpty() ? null : history.get(0).membership();
  }

  /** A node sends or writes that membership. */
  public void written(EntryId id, Membership membership) {
    if (written.putIfAbsent(id, membership) == null) {
      List.copyOf(watchers).forEach(watcher -> watcher.accept(new MembershipAt(id, membership)));
    }
  }

  /** The log is committed to its last index, and was before to that one. */
  public void committed(long before) {
    for (MembershipAt at : in(log, before, log.last())) {
      history.add(new Committed(at.id().index(), at.membership(), simulation.now()));
    }
  }

  /** The newest one that is committed; null before the group is founded. */
  public @Nullable Membership committed() {
    return history.isEmpty() ? null : history.get(history.size() - 1).membership();
  }

  /** Those of the newest one that is committed, or those that the founders were given. */
  public GroupSettings settings(GroupSettings initial) {
    Membership now = committed();
    return now == null ? initial : now.settings();
  }

  /** All that are committed, oldest first. */
  public List<Committed> history() {
    return Collections.unmodifiableList(history);
  }

  /** Those of that log behind one index and up to another, oldest first. */
  public List<MembershipAt> in(LogTermModel some, long behind, long upTo) {
    return between(behind, upTo, id -> some.holds(id.index(), id.term()));
  }

  /** Those that a leader with that log has before its entry; its own may not be written yet. */
  public List<MembershipAt> before(EntryId entry, LogTermModel leaders) {
    return between(
        0,
        entry.index() - 1,
        id -> id.term() == entry.term() || leaders.holds(id.index(), id.term()));
  }

  /** Those of all logs behind one index and up to another. */
  public List<MembershipAt> all(long behind, long upTo) {
    return upTo < behind ? List.of() : between(behind, upTo, id -> true);
  }

  /** Those that are not committed and may still be. */
  public List<MembershipAt> pending() {
    return between(log.last(), Long.MAX_VALUE - 1, id -> id.term() >= log.lastTerm());
  }

  private List<MembershipAt> between(long behind, long upTo, Predicate<EntryId> isMeant) {
    List<MembershipAt> found = new ArrayList<>();
    written
        .subMap(new EntryId(behind + 1, 0), new EntryId(upTo + 1, 0))
        .forEach(
            (id, membership) -> {
              if (isMeant.test(id)) {
                found.add(new MembershipAt(id, membership));
              }
            });
    return found;
  }

  /** The last one of that log up to there, or the founding record; null before there is one. */
  public @Nullable Membership inForce(LogTermModel some, long upTo) {
    for (Map.Entry<EntryId, Membership> one : written.descendingMap().entrySet()) {
      EntryId id = one.getKey();
      if (id.index() <= upTo && some.holds(id.index(), id.term())) {
        return one.getValue();
      }
    }
    return founding();
  }

  /** The one that was committed then, those that were committed since, and those that may be. */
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

  /** Whether the committed one is not joint, and no other one may follow it of itself. */
  public boolean rests() {
    Membership now = committed();
    return now == null || (!now.isJoint() && pending().isEmpty());
  }

  /** The least that a bound of the group ever was, or may be. */
  public long least(GroupSettings initial, ToLongFunction<GroupSettings> bound) {
    return written.values().stream()
        .map(Membership::settings)
        .mapToLong(bound)
        .reduce(bound.applyAsLong(initial), Math::min);
  }

  /** Whether any membership that was ever sent or written names that directory. */
  public boolean everNamed(Peer directory) {
    return written.values().stream()
        .anyMatch(membership -> ReferenceQuorum.names(membership, directory));
  }

  /** The index of the committed entry by which that directory is no member; 0 if there is none. */
  public long removedAt(Peer directory) {
    for (int at = 1; at < history.size(); at++) {
      if (ReferenceQuorum.names(history.get(at - 1).membership(), directory)
          && !ReferenceQuorum.names(history.get(at).membership(), directory)) {
        return history.get(at).index();
      }
    }
    return 0;
  }

  /** Whether the membership that is committed names each member's directory. */
  public boolean all() {
    Membership now = committed();
    return now != null && now.members().stream().allMatch(member -> member.peer() != null);
  }
}
