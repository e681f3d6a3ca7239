package io.bowline.raft.grpc;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import java.io.InputStream;

/// Creates a group from a backup that an operator uploads. The application implements this, because
/// only it knows the data directory, codecs and state machine (docs/operations/recover.md).
@FunctionalInterface
public interface Restorer {
  /// Restores the group, by calling `Restoration.restore` and then resuming it. Restores run one at
  /// a time on a dedicated thread and may block. An exception is reported to the operator as the
  /// reason for refusal.
  ///
  /// @param group the group to create; it is not open on this host
  /// @param backup the uploaded data; reads throw an IOException if the operator disconnects early
  void restore(GroupId group, GroupSettings settings, InputStream backup) throws Exception;
}
