package io.bowline.raft.runtime.state;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import org.jspecify.annotations.Nullable;

/// Tracks the two version numbers that the group has enabled, and checks that this node's software
/// supports them. The feature level versions the library's formats, and the application level
/// versions the user's commands.
///
/// A higher level takes effect only when its entry is applied, and therefore committed and durable.
/// An entry that is merely appended may still be overwritten.
///
/// Written by the apply stage and readable from any thread.
public final class CompatibilityLevels {
  private final int oldestApplicationLevel;
  private final int supportedApplicationLevel;
  private volatile int feature = 1;
  private volatile int application = 1;

  public CompatibilityLevels(int supportedApplicationLevel) {
    this(1, supportedApplicationLevel);
  }

  public CompatibilityLevels(int oldestApplicationLevel, int supportedApplicationLevel) {
    this.oldestApplicationLevel = oldestApplicationLevel;
    this.supportedApplicationLevel = supportedApplicationLevel;
  }

  /// The feature level, which selects the entry, message and file formats that may be written.
  public int feature() {
    return feature;
  }

  public int application() {
    return application;
  }

  /// Takes the group's feature and application levels (version numbers) from the most recently
  /// applied group settings.
  public void update(GroupSettings settings) {
    feature = settings.featureLevel();
    application = settings.applicationLevel();
  }

  /// Returns an error message if the membership entry requires newer software than this node runs,
  /// otherwise null.
  public @Nullable String describeUnsupported(MembershipAt committed) {
    GroupSettings settings = committed.membership().settings();
    String group = "the group, at index " + committed.id().index() + ",";
    return describeUnsupported(settings.featureLevel(), settings.applicationLevel(), group);
  }

  /// Returns an error message if this node's software is too old for the given feature level
  /// (library format version) or application level (user command version), otherwise null.
  public @Nullable String describeUnsupported(
      int featureLevel, int applicationLevel, String subject) {
    if (featureLevel > Membership.FEATURE_LEVEL) {
      return new NewerFormatException(subject, featureLevel).getMessage();
    }
    if (applicationLevel > supportedApplicationLevel) {
      return subject
          + " needs application level "
          + applicationLevel
          + ", and this application has level "
          + supportedApplicationLevel
          + ": start a newer version; see docs/operations/upgrade.md";
    }
    return null;
  }

  /// Whether the user's code can no longer apply commands under these settings.
  public boolean isTooOld(GroupSettings settings) {
    return settings.applicationLevel() < oldestApplicationLevel;
  }

  /// Describes a state or a command whose settings are [too old][#isTooOld].
  public String describeTooOld(GroupSettings settings, String subject) {
    return subject
        + " is at application level "
        + settings.applicationLevel()
        + ", but oldestApplicationLevel="
        + oldestApplicationLevel;
  }

  /// The end of a message that starts with [#describeTooOld].
  public String remedyForTooOld() {
    return ": start the previous version of the application, raise the group to level "
        + oldestApplicationLevel
        + " if it is lower, and let this node run for a minute. If the other members serve the"
        + " group at that level, you can replace this replica instead";
  }

  /// Throws if the membership entry requires newer software than this node runs.
  public void requireSupported(MembershipAt committed) throws StorageException {
    String unsupported = describeUnsupported(committed);
    if (unsupported != null) {
      throw new StorageException(unsupported);
    }
  }
}
