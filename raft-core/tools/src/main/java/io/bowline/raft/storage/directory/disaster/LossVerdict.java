package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.GroupId;

/// What a plan means for one group's acknowledged writes (disaster.md rule 11).
///
/// @param detail continues the words of `kind`, and names the evidence
public record LossVerdict(GroupId group, Kind kind, String detail) {
  /// From best to worst.
  public enum Kind {
    KEEPS("keeps every acknowledged write", "keep every acknowledged write"),
    MAY_LOSE("may lose writes", "may lose writes"),
    PROBABLY_LOSES("probably loses writes", "probably lose writes");

    private final String singular;
    private final String plural;

    Kind(String singular, String plural) {
      this.singular = singular;
      this.plural = plural;
    }

    /// Says that so many groups have this verdict.
    String describe(long groups) {
      return groups == 1 ? "1 group " + singular : groups + " groups " + plural;
    }
  }

  @Override
  public String toString() {
    return group + " " + kind.singular + detail;
  }
}
