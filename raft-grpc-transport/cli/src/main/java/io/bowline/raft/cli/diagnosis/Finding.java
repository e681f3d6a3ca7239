package io.bowline.raft.cli.diagnosis;

import java.util.Locale;

/// One line of `doctor`'s output. Programs read its code, and people its text.
public record Finding(Kind kind, String text) {
  /// The order of the findings: a problem is listed before those that it can cause.
  enum Rank {
    HALT,
    CAUSE,
    LOST_MAJORITY,
    UNREACHABLE,
    SYMPTOM,
    AVAILABILITY,
    ADVICE,
    /// Normal during a rolling upgrade, which must be able to wait until there is no finding.
    NOTE
  }

  /// The names are a stable interface. docs/operations/doctor.md explains each.
  public enum Kind {
    HALTED(Rank.HALT),
    VERSION_TOO_OLD(Rank.CAUSE),
    CANNOT_OPEN(Rank.CAUSE),
    STORED_TWICE(Rank.CAUSE),
    LINK_BROKEN(Rank.CAUSE),
    ROOT_MISSING(Rank.CAUSE),
    CORRUPT_FILE(Rank.CAUSE),
    WORK_FAILING(Rank.CAUSE),
    TABLE_MISMATCH(Rank.CAUSE),
    TLS_PROBLEM(Rank.CAUSE),
    CERTIFICATE_EXPIRED(Rank.CAUSE),
    CLUSTERS_DIFFER(Rank.CAUSE),
    BOOTSTRAP_IDS_DIFFER(Rank.CAUSE),
    DIVERGED(Rank.CAUSE),
    REPLIES_DIFFER(Rank.CAUSE),
    DATABASE_LOSSES_REPEAT(Rank.CAUSE),
    REPLICA_LOST(Rank.CAUSE),
    DISK_LOW_NOT_SERVING(Rank.CAUSE),
    LOST_MAJORITY(Rank.LOST_MAJORITY),
    REPLICAS_CLOSED(Rank.LOST_MAJORITY),
    ORPHANED(Rank.LOST_MAJORITY),
    NOT_BOOTSTRAPPED(Rank.LOST_MAJORITY),
    UNREACHABLE(Rank.UNREACHABLE),
    CERTIFICATE_REJECTED(Rank.UNREACHABLE),
    ADDRESS_DIFFERS(Rank.UNREACHABLE),
    NOT_SERVING(Rank.SYMPTOM),
    MEMBER_SILENT(Rank.SYMPTOM),
    MEMBER_TROUBLE(Rank.SYMPTOM),
    LOG_LAG(Rank.SYMPTOM),
    APPLY_LAG(Rank.SYMPTOM),
    NO_LEADER(Rank.AVAILABILITY),
    DATABASES_LOST(Rank.AVAILABILITY),
    LEADER_NOT_REACHED(Rank.AVAILABILITY),
    SINGLE_VOTER(Rank.AVAILABILITY),
    NO_SPARE_VOTER(Rank.AVAILABILITY),
    AUTOPILOT_PENDING(Rank.ADVICE),
    AUTOPILOT_PAUSED(Rank.ADVICE),
    ALWAYS_BOOTSTRAPS(Rank.ADVICE),
    NOT_A_MEMBER(Rank.ADVICE),
    DRAINED(Rank.ADVICE),
    FILES_REPAIRED(Rank.ADVICE),
    DISK_LOW(Rank.ADVICE),
    CLOCK_SKEW(Rank.ADVICE),
    CERTIFICATE_EXPIRING(Rank.ADVICE),
    NOT_CHECKED(Rank.ADVICE),
    NOT_COMPARED(Rank.ADVICE),
    STATES_EQUAL(Rank.NOTE),
    VERSIONS_DIFFER(Rank.NOTE),
    APPLICATION_LEVELS_DIFFER(Rank.NOTE),
    SETTINGS_DIFFER(Rank.NOTE),
    FEATURE_LEVEL_LOW(Rank.NOTE),
    APPLICATION_LEVEL_LOW(Rank.NOTE),
    DATABASE_REPLACED(Rank.NOTE),
    NOT_OPEN(Rank.NOTE),
    ZONE_MISSING(Rank.NOTE),
    ZONE_MAJORITY(Rank.NOTE),
    EVEN_VOTERS(Rank.NOTE);

    private final Rank rank;

    Kind(Rank rank) {
      this.rank = rank;
    }
  }

  public String code() {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  /// Returns whether this is only a remark, which leaves the exit code at 0.
  public boolean isNote() {
    return rank() == Rank.NOTE;
  }

  Rank rank() {
    return kind.rank;
  }

  @Override
  public String toString() {
    return StatusNotes.withCode(text, code());
  }
}
