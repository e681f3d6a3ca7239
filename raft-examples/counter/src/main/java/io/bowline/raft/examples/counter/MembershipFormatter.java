package io.bowline.raft.examples.counter;

import io.bowline.raft.MemberStatus;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Formats membership and catch-up progress for the admin console.
final class MembershipFormatter {
  private MembershipFormatter() {}

  /// Formats a summary line and one line per member. On the leader, includes replication progress.
  static String format(NodeStatus status) {
    StringBuilder head = new StringBuilder("index " + status.membershipIndex());
    head.append(status.leader() == null ? ", no leader" : ", leader " + status.leader());
    status.mayFail().ifPresent(spare -> head.append(", voters that may fail: ").append(spare));
    status.removedAt().ifPresent(at -> head.append(", this node was removed at index ").append(at));
    if (status.founding().state() != Founding.State.COMPLETE) {
      head.append("; ").append(status.founding().text());
    }
    List<String> lines = new ArrayList<>(List.of(head.toString()));
    if (status.members().isEmpty()) {
      status.membership().members().forEach(member -> lines.add(format(member)));
    }
    status.members().forEach(member -> lines.add(format(member)));
    return String.join("\n", lines);
  }

  private static String format(Member member) {
    return "%s %s %s %.8s%s%s"
        .formatted(
            member.id(),
            member.role(),
            member.address(),
            member.incarnation() == null ? "-" : member.incarnation(),
            member.priority() == 0 ? "" : " priority " + member.priority(),
            member.attributes().isEmpty() ? "" : " " + member.attributes());
  }

  private static String format(MemberStatus status) {
    if (status.replication() == MemberStatus.Replication.LEADER) {
      return format(status.member()) + ": leads, applied " + status.applied();
    }
    return String.format(
        Locale.ROOT,
        "%s: %s, %s, match %d, applied %d, lag %d entries, %d bytes%s%s",
        format(status.member()),
        status
            .lastHeard()
            .map(ago -> "last contact " + ago.toMillis() + " ms ago")
            .orElse("no contact yet"),
        status.replication(),
        status.matchIndex(),
        status.applied(),
        status.lagEntries(),
        status.lagBytes(),
        status
            .transfer()
            .map(work -> ", snapshot: " + work.doneBytes() + " of " + work.totalBytes() + " bytes")
            .orElse(""),
        status.trouble().map(trouble -> "; " + trouble).orElse(""));
  }

  static String format(CatchUp progress) {
    return String.format(
        Locale.ROOT,
        "%s is catching up: %,d bytes sent, %,d bytes/s, %,d entries remaining",
        progress.id(),
        progress.bytes(),
        progress.bytesPerSecond(),
        progress.lagEntries());
  }
}
