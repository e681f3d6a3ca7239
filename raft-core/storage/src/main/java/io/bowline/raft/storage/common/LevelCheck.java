package io.bowline.raft.storage.common;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import org.jspecify.annotations.Nullable;

/// Refuses a stored group that needs a newer library or application, before its data is changed.
///
/// @param storageName names the storage in error messages
/// @param applicationLevel the highest level that the application supports
public record LevelCheck(String storageName, int applicationLevel) {
  /// Throws if the group's initial settings or its newest snapshot, where they exist, require a
  /// newer library or application.
  public void requireSupported(Identity identity, @Nullable SnapshotMeta snapshot)
      throws StorageException {
    Membership initial = identity.founding().record();
    if (initial != null && identity.founding().isComplete()) {
      requireSupported(new MembershipAt(EntryId.ZERO, initial));
    }
    requireSupported(snapshot == null ? null : snapshot.membership());
  }

  /// Throws if the committed membership entry requires a newer library or application version
  /// (level) than this node has. Uncommitted entries must not prevent startup, because a later
  /// leader may overwrite them.
  public void requireSupported(@Nullable MembershipAt committed) throws StorageException {
    if (committed == null) {
      return;
    }
    GroupSettings settings = committed.membership().settings();
    String group = storageName + ": the group, at index " + committed.id().index() + ",";
    if (settings.featureLevel() > Membership.FEATURE_LEVEL) {
      throw new StorageException(new NewerFormatException(group, settings.featureLevel()));
    }
    if (settings.applicationLevel() > applicationLevel) {
      throw new StorageException(
          group
              + " needs application level "
              + settings.applicationLevel()
              + ", and this application has level "
              + applicationLevel
              + ": start a newer version; see docs/operations/upgrade.md");
    }
  }
}
