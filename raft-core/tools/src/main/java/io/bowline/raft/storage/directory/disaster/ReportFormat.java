package io.bowline.raft.storage.directory.disaster;

import static io.bowline.raft.storage.directory.disaster.SealedText.line;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.SealedText.Fields;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Converts between a [Report] and its [SealedText].
public final class ReportFormat {
  /// The first field of a report's first line.
  static final String DIRECTORY = "directory";

  private ReportFormat() {}

  public static String encode(Report report) {
    return SealedText.seal("report", lines(report));
  }

  /// Throws [IllegalArgumentException], with `name`, unless this is a whole report.
  public static Report decode(String name, String text) {
    List<String> lines = SealedText.open("report", name, text);
    try {
      return parse(lines);
    } catch (RuntimeException e) {
      throw new IllegalArgumentException(name + " is malformed (" + e + "): report again", e);
    }
  }

  static List<String> lines(Report report) {
    Identity.Starts starts = report.starts();
    List<String> lines = new ArrayList<>();
    lines.add(format(report.directory()));
    lines.add(
        line(
            "state",
            report.needsSalvage(),
            starts == null ? 0 : starts.counter(),
            starts == null ? null : starts.nonces()));
    new TreeMap<>(report.peerStarts())
        .forEach((peer, start) -> lines.add(line("peer", peer, start.counter(), start.nonce())));
    report.sources().forEach(source -> lines.add(format(source)));
    report.replacements().forEach(one -> lines.add(format(one)));
    report.problems().forEach(problem -> lines.add(line("problem", problem)));
    return lines;
  }

  static Report parse(List<String> lines) {
    Directory directory = parseDirectory(lines.get(0));
    Fields state = afterLabel(lines.get(1));
    boolean needsSalvage = Boolean.parseBoolean(state.text());
    long counter = state.number();
    Identity.Starts starts =
        counter == 0 ? null : new Identity.Starts(counter, state.list(Long::valueOf));
    Map<Long, BootId> peers = new TreeMap<>();
    List<Source> sources = new ArrayList<>();
    List<Replacement> replacements = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    for (String line : lines.subList(2, lines.size())) {
      Fields in = new Fields(line);
      String label = in.text();
      switch (label) {
        case "peer" -> peers.put(in.number(), new BootId(in.number(), in.number()));
        case "replaced" -> replacements.add(parseReplacement(line));
        case "problem" -> problems.add(in.text());
        default -> sources.add(parseSource(Kind.valueOf(label), directory, in));
      }
    }
    return new Report(directory, needsSalvage, starts, peers, sources, replacements, problems);
  }

  private static Fields afterLabel(String line) {
    return new Fields(line.substring(line.indexOf(' ') + 1));
  }

  public static String format(Directory one) {
    return line(
        DIRECTORY,
        one.cluster(),
        one.node(),
        one.address(),
        one.group(),
        one.path(),
        one.databases());
  }

  public static Directory parseDirectory(String line) {
    Fields in = afterLabel(line);
    return new Directory(
        ClusterId.of(in.text()),
        NodeId.of(in.text()),
        in.text(),
        in.optional(GroupId::of),
        in.text(),
        in.optional(text -> text));
  }

  public static String format(Replacement one) {
    return line("replaced", one.group(), one.from(), one.kept(), one.term());
  }

  public static Replacement parseReplacement(String line) {
    Fields in = afterLabel(line);
    return new Replacement(
        GroupId.of(in.text()), FoundingId.parse(in.text()), parseEntry(in.text()), in.number());
  }

  private static String format(Source one) {
    Entries entries = one.entries();
    String common =
        line(
            one.kind(),
            one.group(),
            one.path(),
            one.bootstrapId(),
            entries.terms(),
            entries.committed(),
            entries.seenIndex(),
            entries.seenTerm(),
            new TreeSet<>(one.flags()),
            format(one.members()),
            format(one.initial()),
            one.bytes());
    Source.Replica replica = one.replica();
    if (replica == null) {
      return common;
    }
    List<String> recoveries =
        replica.recoveries().stream().map(each -> each.from() + ":" + each.entry()).toList();
    String text = common + " " + line(replica.incarnation(), replica.term(), recoveries);
    return replica.evidence() == null ? text : text + " " + format(replica.evidence());
  }

  private static String format(Source.Evidence one) {
    return line(
        one.snapshotIndex(),
        one.hasFullSnapshot(),
        one.unappliedFrom(),
        one.ledTerm(),
        one.memberships().stream().map(at -> at.id() + ":" + format(at.membership())).toList());
  }

  /// Returns null for a line of version 1, which ends before these fields.
  private static Source.@Nullable Evidence parseEvidence(Fields in) {
    return in.hasNext()
        ? new Source.Evidence(
            in.number(),
            Boolean.parseBoolean(in.text()),
            in.number(),
            in.number(),
            in.list(ReportFormat::parseMembershipAt))
        : null;
  }

  private static MembershipAt parseMembershipAt(String text) {
    String[] parts = text.split(":", 2);
    return new MembershipAt(parseEntry(parts[0]), parseMembership(parts[1]));
  }

  private static Source parseSource(Kind kind, Directory directory, Fields in) {
    return new Source(
        kind,
        directory,
        GroupId.of(in.text()),
        in.text(),
        in.optional(FoundingId::parse),
        new Entries(
            in.list(ReportFormat::parseEntry), parseEntry(in.text()), in.number(), in.number()),
        Set.copyOf(in.list(Flag::valueOf)),
        in.optional(ReportFormat::parseMembership),
        in.optional(ReportFormat::parseMembership),
        in.number(),
        in.hasNext()
            ? new Source.Replica(
                Incarnation.parse(in.text()),
                in.number(),
                in.list(ReportFormat::parseRecovery),
                parseEvidence(in))
            : null);
  }

  private static Identity.Recovered parseRecovery(String text) {
    String[] parts = text.split(":", 2);
    return new Identity.Recovered(FoundingId.parse(parts[0]), parseEntry(parts[1]));
  }

  public static EntryId parseEntry(String text) {
    String[] parts = text.split("@", 2);
    return new EntryId(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
  }

  private static @Nullable String format(@Nullable Membership members) {
    return members == null
        ? null
        : Base64.getUrlEncoder().withoutPadding().encodeToString(members.encode());
  }

  public static Membership parseMembership(String text) {
    return Membership.decode(ByteBuffer.wrap(Base64.getUrlDecoder().decode(text)));
  }
}
