package io.bowline.raft.storage.directory.disaster;

import static java.util.stream.Collectors.toSet;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Describes what is left of group g in host directories, and plans for it.
final class Disaster {
  static final GroupId GROUP = GroupId.of("g");
  static final FoundingId OLD_ID = new FoundingId(1, 1);
  static final FoundingId NEW_ID = new FoundingId(2, 2);

  final Set<GroupId> named = new HashSet<>();
  final Set<GroupId> accepted = new HashSet<>();
  final Set<FoundingId> bootstrapIds = new HashSet<>();
  final List<Choices.Levels> levels = new ArrayList<>();
  final List<Replacement> replacements = new ArrayList<>();
  final Map<Long, BootId> peerStarts = new HashMap<>();
  long minTerm;
  NodeId from;
  EntryId stopBefore;
  private final List<Files> files = new ArrayList<>();

  /// One source. By default it is intact, and the voters are n1, n2 and n3.
  static final class Files {
    private final Kind kind;
    private final String node;
    private final List<EntryId> terms;
    private final Set<Flag> flags = EnumSet.noneOf(Flag.class);
    private final List<Identity.Recovered> recoveries = new ArrayList<>();
    private EntryId committed;
    private EntryId seen;
    private FoundingId id = OLD_ID;
    private GroupId group = GROUP;
    private long term;
    private Membership members;
    private boolean hasEvidence = true;
    private long unappliedFrom = Long.MAX_VALUE;

    private Files(Kind kind, String node, String entries) {
      this.kind = kind;
      this.node = node;
      this.terms = Stream.of(entries.split(" ")).map(ReportFormat::parseEntry).toList();
      this.committed = terms.getFirst();
      this.seen = terms.getLast();
      members("n1", "n2", "n3");
    }

    /// Each is a node, or `NODE:ROLE`. Without any, the source records no members.
    Files members(String... all) {
      List<Member> list = Stream.of(all).map(Disaster::member).toList();
      members =
          list.isEmpty() ? null : new Membership(list, GroupSettings.defaults().withLevels(1, 1));
      return this;
    }

    Files membersAt(String node, String address) {
      members =
          new Membership(
              members.members().stream()
                  .map(one ->
                      one.id().value().equals(node)
                          ? Member.voter(one.id(), address).withIncarnation(incarnation(node))
                          : one)
                  .toList(),
              members.settings());
      return this;
    }

    Files committed(String entry) {
      committed = ReportFormat.parseEntry(entry);
      return this;
    }

    /// Makes the log corrupt after its last entry. It once ended at `entry`.
    Files onceHeld(String entry) {
      seen = ReportFormat.parseEntry(entry);
      flags.removeAll(Set.of(Flag.OPENS, Flag.VOTES));
      return this;
    }

    Files with(Flag... added) {
      flags.addAll(List.of(added));
      return this;
    }

    /// Gives the source the ID that the default members have as a bootstrap record.
    Files withTrueId() {
      id = FoundingId.of(members);
      return this;
    }

    Files ofGroup(String name) {
      group = GroupId.of(name);
      return this;
    }

    /// Makes the log that of a recovery in that term, which has not run.
    Files inTerm(long term) {
      this.term = term;
      return this;
    }

    Files recoveredAgainAt(String entry) {
      recoveries.add(new Identity.Recovered(id, ReportFormat.parseEntry(entry)));
      id = new FoundingId(3, 3);
      return this;
    }

    Files ofNewGroup() {
      id = NEW_ID;
      return this;
    }

    Files recoveredAt(String entry) {
      recoveries.add(new Identity.Recovered(OLD_ID, ReportFormat.parseEntry(entry)));
      return ofNewGroup().members(node);
    }

    /// Gives the log the marker of a replica that has halted at this index.
    Files haltedAt(long index) {
      unappliedFrom = index;
      return this;
    }

    Files inFirstVersion() {
      hasEvidence = false;
      return this;
    }

    /// A compacted log has a full snapshot, unless it needs a database.
    private Source.Evidence evidence() {
      long snapshot = terms.getFirst().index();
      boolean isFull = snapshot > 0 && !flags.contains(Flag.NEEDS_DATABASE);
      return hasEvidence
          ? new Source.Evidence(
              snapshot,
              isFull,
              unappliedFrom,
              seen.term() - 1,
              List.of(new MembershipAt(EntryId.ZERO, members)))
          : null;
    }

    private Source toSource() {
      Directory directory = directory(node);
      String path = kind == Kind.DATABASE ? directory.database(group) : "/" + node + "/" + kind;
      if (flags.contains(Flag.UNREADABLE)) {
        return Source.blank(kind, directory, group, path, flags);
      }
      boolean isLog = kind == Kind.LOG;
      return new Source(
          kind,
          directory,
          group,
          path,
          id,
          new Entries(terms, committed, seen.index(), seen.term()),
          flags,
          members,
          kind == Kind.DATABASE ? null : members,
          0,
          isLog
              ? new Source.Replica(
                  incarnation(node), Math.max(term, seen.term()), recoveries, evidence())
              : null);
    }
  }

  /// `entries` gives the entry before the first, and then the last one of each term.
  Files log(String node, String entries) {
    return add(Kind.LOG, node, entries).with(Flag.OPENS, Flag.VOTES);
  }

  Files add(Kind kind, String node, String entries) {
    files.add(new Files(kind, node, entries));
    return files.getLast();
  }

  static Incarnation incarnation(String node) {
    return new Incarnation(node.hashCode(), 1);
  }

  private static Member member(String text) {
    String[] parts = text.split(":", -1);
    Member voter =
        Member.voter(NodeId.of(parts[0]), parts[0] + ":1").withIncarnation(incarnation(parts[0]));
    return parts.length == 1 ? voter : voter.as(Member.Role.valueOf(parts[1]));
  }

  private static Directory directory(String node) {
    return new Directory(
        ClusterId.of("shop"), NodeId.of(node), node + ":1", null, "/dáta/log", "/db/{group}/it");
  }

  List<Report> reports() {
    return files.stream().map(one -> one.node).distinct().map(this::report).toList();
  }

  private Report report(String node) {
    List<Source> sources =
        files.stream().filter(one -> one.node.equals(node)).map(Files::toSource).toList();
    Identity.Starts starts = Identity.Starts.first(7);
    return new Report(directory(node), false, starts, peerStarts, sources, replacements, List.of());
  }

  Plan plan(String... lost) {
    Set<NodeId> ids = Stream.of(lost).map(NodeId::of).collect(toSet());
    return DisasterPlanner.plan(
        reports(),
        new Choices(named, ids, accepted, bootstrapIds, minTerm, levels, from, stopBefore));
  }

  /// Returns the plan's text, with single spaces.
  String text(String... lost) {
    return PlanText.of(plan(lost)).replaceAll(" +", " ");
  }
}
