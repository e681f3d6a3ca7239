package io.bowline.raft.storage.directory.disaster;

import static java.util.Comparator.comparingLong;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Compares a group's recipe with everything that the files show (disaster.md rule 8). It refuses a
/// loss that the operator may still prevent. [VerdictCheck] describes the loss that remains.
final class LossCheck {
  private final History history;
  private final GroupId group;
  private final Startup startup;
  private final Findings findings;

  /// The replica that the operator has named, or null.
  private final @Nullable NodeId from;

  LossCheck(History history, Startup startup, @Nullable NodeId from, Findings findings) {
    this.from = from;
    this.history = history;
    this.group = history.group();
    this.startup = startup;
    this.findings = findings;
  }

  /// Runs all checks.
  ///
  /// @param best null if there is no recipe
  /// @param unused the best source, if no recipe reaches it
  void run(@Nullable Recipe best, @Nullable Source unused) {
    if (unused != null) {
      String result = best == null ? "is given up" : "ends at " + best.end().last();
      findings.askAbout(
          group,
          "loses writes: it "
              + result
              + ", because "
              + unused
              + (from == null ? " cannot be used" : " is not used"),
          remedyFor(unused, best) + (best == null ? adviseEarlierHistory() : ""));
    }
    if (best != null) {
      history.sources().forEach(source -> compare(source, best.end()));
      checkMissingFiles();
      checkOverwrittenEntries(best.end());
      checkOrigin(best.end());
      checkOutvoted(best);
    }
  }

  private void checkOutvoted(Recipe best) {
    if (best.isOutvoted()) {
      String fact = "continues from the state of an outvoted replica: " + best;
      findings.warn(group, fact);
      if (from == null) {
        findings.askAbout(
            group,
            fact,
            "Report a backup of another member or an archive, if you have one. If this state is the right one, add --from "
                + Objects.requireNonNullElse(best.state(), best.end()).node());
      }
    }
  }

  private String remedyFor(Source unused, @Nullable Recipe best) {
    if (from != null && !from.equals(unused.node())) {
      return best != null && unused.entries().includes(best.end().last())
          ? "If %s lags, start the hosts, wait until bowline status shows equal applied indexes, and begin again, which loses nothing. Give --from %s only if its state is right too"
              .formatted(from, unused.node())
          : "If that has the history and state that you want, give --from " + unused.node();
    }
    if (!unused.is(Flag.NEEDS_DATABASE)) {
      return "Look for a backup or an archive, and report again";
    }
    return "That log needs a database, backup or archive that has reached index %d. Look for one, check the --database of %s's report, and report again"
        .formatted(unused.entries().terms().getFirst().index(), unused.node());
  }

  /// A group that was restored from a backup has another bootstrap ID than that backup.
  private String adviseEarlierHistory() {
    return history
        .ignored()
        .filter(one -> !one.is(Flag.NEEDS_DATABASE) && !one.is(Flag.RESTORING))
        .max(
            comparingLong((Source one) -> one.last().term())
                .thenComparingLong(one -> one.last().index()))
        .map(one -> ". To go back to %s, add --bootstrap-id %s".formatted(one, one.bootstrapId()))
        .orElse("");
  }

  private void compare(Source source, Source end) {
    if (source.is(Flag.UNREADABLE) && source.is(Flag.SET_ASIDE)) {
      findings.askAbout(
          group,
          "may lose writes: " + source + ", which a rebuild set aside, is unreadable",
          "Look for a copy of it");
    } else if (hasDiverged(source.entries().committed(), end.entries())) {
      findings.askAbout(
          group,
          "loses writes: " + source + " has committed other entries than " + end,
          "A copy of the group may have run under the same bootstrap ID. Name a replica of the right history with --from");
    }
  }

  /// Two committed entries of one history never conflict (Raft paper, section 5.4.3).
  private static boolean hasDiverged(EntryId committed, Entries chosen) {
    return committed.index() <= chosen.committed().index() && !chosen.includes(committed);
  }

  /// A recovery commits its whole log, even a deposed leader's last entries.
  private void checkOverwrittenEntries(Source end) {
    long last = end.last().index();
    for (Source other : history.sources()) {
      Entries entries = other.entries();
      long common = Math.max(history.provenIndex(end), end.entries().lastCommonIndex(entries));
      if (common < last
          && entries.committed().index() > common
          && !end.entries().includes(entries.committed())) {
        // A compacted source does not show where the two part.
        boolean isProven = entries.terms().getFirst().index() <= common + 1;
        findings.warn(
            group,
            "applies the entries %d to %d, although the old group %s overwritten them, as %s shows"
                .formatted(common + 1, last, isProven ? "had" : "may have", other.name()));
        return;
      }
    }
  }

  /// A mistyped path, or a directory without a report, would otherwise hide a source.
  private void checkMissingFiles() {
    boolean hasDatabases =
        history.all().stream()
            .anyMatch(one -> one.kind() == Kind.DATABASE || one.is(Flag.NEEDS_DATABASE));
    for (NodeId node : history.members().stream().filter(startup::hasReport).toList()) {
      List<Kind> reported =
          history.all().stream().filter(one -> one.node().equals(node)).map(Source::kind).toList();
      if (!reported.contains(Kind.LOG)) {
        findings.warn(
            group,
            "has no log on its member " + node + ". Report any other directory of that node");
      } else if (hasDatabases && !reported.contains(Kind.DATABASE)) {
        findings.warn(
            group, "has no database on " + node + ". If it is not lost, correct --database there");
      }
    }
    if (history.members().isEmpty()) {
      findings.warn(group, "has no file that names its members. Make sure that none of them runs");
    }
  }

  private void checkOrigin(Source end) {
    if (end.is(Flag.UNVERIFIED)) {
      findings.warn(group, "takes its name and first settings from a corrupt block: check them");
    }
  }
}
