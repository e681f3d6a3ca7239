package io.bowline.raft.storage.directory.disaster;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Predicts which replicas would open and vote if the reported hosts were started as they are.
final class Startup {
  private final Map<Directory, Report> reports;

  /// The directories with a log that looks whole, but ends before its own database.
  private final Set<Directory> shortened = new LinkedHashSet<>();

  Startup(List<Report> reports) {
    this.reports = reports.stream().collect(toMap(Report::directory, report -> report));
    for (Report report : reports) {
      for (List<Source> all :
          report.sources().stream().collect(groupingBy(Source::group)).values()) {
        if (all.stream().anyMatch(one -> endsBefore(one, databaseOf(one, all)))) {
          shortened.add(report.directory());
        }
      }
    }
  }

  private static boolean endsBefore(Source log, @Nullable Source database) {
    return log.kind() == Kind.LOG
        && log.isInPlace()
        && !log.is(Flag.OPEN_ENDED)
        && database != null
        && Objects.equals(database.bootstrapId(), log.bootstrapId())
        && (database.last().index() > log.entries().seenIndex()
            || database.last().term() > log.entries().seenTerm());
  }

  /// Returns whether a database shows that the log has lost its end, because none gets ahead of its
  /// log (durability.md rule O5). That also concerns the other groups of a host directory.
  boolean isShortened(Source log) {
    return log.kind() == Kind.LOG && log.isInPlace() && shortened.contains(log.directory());
  }

  boolean needsSalvage(Directory directory) {
    return Objects.requireNonNull(reports.get(directory)).needsSalvage();
  }

  boolean hasReport(NodeId node) {
    return reports.keySet().stream().anyMatch(one -> one.node().equals(node));
  }

  /// Returns the database that a node would open with this log, or null if there is none.
  static @Nullable Source databaseOf(Source log, List<Source> all) {
    return all.stream()
        .filter(one -> one.kind() == Kind.DATABASE && one.node().equals(log.node()))
        .filter(one -> one.path().equals(log.directory().database(log.group())))
        .findAny()
        .orElse(null);
  }

  /// Returns whether a node would open the log, and its peers would accept it.
  ///
  /// @param all every source of the log's group
  boolean opens(Source log, List<Source> all) {
    if (!log.isInPlace() || !log.is(Flag.OPENS) || isOldCopy(log)) {
      return false;
    }
    Source database = databaseOf(log, all);
    boolean isEmpty =
        database == null || (database.bootstrapId() == null && !database.is(Flag.UNREADABLE));
    if (isEmpty || log.is(Flag.RESTORING)) {
      return !log.is(Flag.NEEDS_DATABASE);
    }
    return database != null && database.bootstrapId() != null && log.accepts(database);
  }

  /// A peer that remembers a start which the directory lacks would fence it (identity.md 12).
  boolean isOldCopy(Source log) {
    Identity.Starts own = Objects.requireNonNull(reports.get(log.directory())).starts();
    Source.Replica replica = log.replica();
    if (own == null || replica == null || !log.isInPlace()) {
      return false;
    }
    Stream<BootId> remembered =
        reports.values().stream()
            .flatMap(one -> Stream.ofNullable(one.peerStarts().get(replica.incarnation().high())));
    return remembered.anyMatch(start -> !own.holds(start) && !own.hasForgotten(start));
  }

  /// Returns whether the logs are a quorum of the membership, in both halves if it is joint.
  static boolean isQuorum(List<Source> logs, @Nullable Membership membership) {
    return isQuorum(voter -> logs.stream().anyMatch(log -> is(voter, log)), membership);
  }

  static boolean isQuorum(Predicate<Member> counts, @Nullable Membership membership) {
    return membership != null
        && isMajority(counts, membership, Member.Role::votesIncoming)
        && isMajority(counts, membership, Member.Role::votesOutgoing);
  }

  /// Returns whether the membership counts the log's vote. A renewed replica's does not count.
  static boolean isVoter(Source log, @Nullable Membership membership) {
    return membership != null
        && membership.members().stream().anyMatch(one -> one.role().votes() && is(one, log));
  }

  private static boolean isMajority(
      Predicate<Member> counts, Membership membership, Predicate<Member.Role> votes) {
    List<Member> voters =
        membership.members().stream().filter(one -> votes.test(one.role())).toList();
    return voters.stream().filter(counts).count() > voters.size() / 2;
  }

  static boolean is(Member member, Source log) {
    Source.Replica replica = log.replica();
    return replica != null && member.is(new Peer(log.node(), replica.incarnation()));
  }
}
