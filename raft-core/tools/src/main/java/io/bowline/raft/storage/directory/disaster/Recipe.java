package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A way to build a new group's first replica, in the directory that reported `end`.
///
/// @param state the database, backup or archive to start from; null if the log needs none
/// @param end the source of the last entry, which is a log or else `state`
public record Recipe(@Nullable Source state, Source end) {
  /// Returns whether the replica keeps a log, with its snapshots. Otherwise it is restored.
  public boolean isRecovery() {
    return end.kind() == Kind.LOG && (state == null || state.kind() == Kind.DATABASE);
  }

  /// Returns the database with which a recovered replica continues, or null.
  public @Nullable Source database() {
    return isRecovery() ? state : null;
  }

  /// Returns the index of the state, or 0 if there is none.
  long stateIndex() {
    return state == null ? 0 : state.last().index();
  }

  /// Returns whether the new group would have a state that a majority has outvoted. The entries of
  /// such a replica are right, but a recovery also keeps its snapshots.
  boolean isOutvoted() {
    Source.Evidence log = end.evidence();
    return (state != null && state.is(Flag.OUTVOTED))
        || (isRecovery() && end.is(Flag.OUTVOTED) && log != null && log.hasFullSnapshot());
  }

  /// Returns whether the recovery itself keeps, moves or displaces this database.
  boolean places(Source other) {
    return database() != null
        && other.kind() == Kind.DATABASE
        && other.node().equals(end.node())
        && (other.equals(state) || other.path().equals(end.directory().database(end.group())));
  }

  /// Returns the files that the operator must copy from another host, or null if there are none.
  public @Nullable Transfer transfer() {
    if (state == null || state.node().equals(end.node())) {
      return null;
    }
    Directory target = end.directory();
    String path = state.path();
    if (state.kind() == Kind.ARCHIVE) {
      // The folder's name identifies the group.
      String folder = path.substring(0, path.lastIndexOf('/'));
      return new Transfer(folder, target.path() + folder.substring(folder.lastIndexOf('/')));
    }
    // A database is renamed into place, so its copy must be on the right volume.
    String parent =
        state.kind() == Kind.DATABASE
            ? Directory.rootOf(Objects.requireNonNull(target.databases()))
            : target.path() + "/";
    return new Transfer(path, parent + state.group() + "+incoming");
  }

  /// A path on the state's host, and the path of its copy on the host of the last entry.
  public record Transfer(String from, String to) {}

  @Override
  public String toString() {
    return end + (state == null || state.equals(end) ? "" : ", with " + state);
  }
}
