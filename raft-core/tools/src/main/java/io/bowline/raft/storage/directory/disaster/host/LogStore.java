package io.bowline.raft.storage.directory.disaster.host;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.Decision;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Report;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Reads and writes log directories of both layouts. Only [#lock] takes a lock, which covers all
/// folders inside the directory.
public interface LogStore {
  /// Throws a `DirectoryRefusedException` if a node is running.
  Closeable lock(Path directory) throws IOException;

  /// Verifies a directory's logs without changing them.
  ///
  /// @param given is used only if a host directory's identity file is corrupt
  Logs read(Path directory, Owner given) throws IOException;

  /// Atomically replaces or creates the identity file, so that no node of any release starts.
  void fence(Directory directory, String planCode) throws IOException;

  /// Returns the code of the plan that has fenced the directory, or null.
  @Nullable String fencingPlan(Path directory) throws IOException;

  /// Throws [IllegalArgumentException] if the new replica could not have this address.
  void checkAddress(Decision.Replace decision);

  /// Starts a new directory.
  ///
  /// @param old the directory's old files, which are only read
  /// @param kept the groups whose replicas are copied, or salvaged, from `old`
  Builder create(Directory directory, Path target, Path old, Set<GroupId> kept) throws IOException;

  /// The logs of one directory.
  interface Logs {
    /// Returns what the files say about their owner.
    Owner owner();

    /// Returns the folders in which an unfinished rebuild keeps the directory's old files.
    List<Path> setAside();

    /// Returns the groups that an unfinished rebuild is replacing.
    Set<GroupId> rebuiltGroups();

    /// Returns whether a restore marker may discredit the group's database.
    boolean isRestoring(GroupId group);

    /// Returns whether a replica of the group with this ID is marked as outvoted.
    boolean isOutvoted(FoundingId bootstrapId);

    /// Returns whether the host was asked to destroy the group's replica.
    boolean isDestroying(GroupId group);

    /// Describes the logs.
    ///
    /// @param place the flags that say where the logs are
    /// @param replacements identifies the groups that a plan has restored, and that have not run
    Report describe(Directory directory, Set<Flag> place, List<Replacement> replacements);
  }

  /// Adds new groups to a new directory, which is durable after [#close].
  interface Builder extends Closeable {
    /// Continues from the recipe's log, which is in the directory `log`.
    void recover(Decision.Replace decision, Path log) throws IOException;

    /// Restores a backup and the recipe's later entries.
    ///
    /// @param log the directory of the recipe's log, or null if it has none
    void restore(Decision.Replace decision, Path backup, @Nullable Path log) throws IOException;
  }

  /// The part of a [Directory] that is known. Any component may be null.
  ///
  /// @param isHost whether it is a host directory
  record Owner(
      @Nullable ClusterId cluster,
      @Nullable NodeId node,
      @Nullable GroupId group,
      @Nullable String address,
      @Nullable Boolean isHost) {
    public static final Owner UNKNOWN = new Owner(null, null, null, null, null);

    public static Owner of(Directory known) {
      return new Owner(
          known.cluster(), known.node(), known.group(), known.address(), known.group() == null);
    }

    /// Fills the gaps from another owner.
    public Owner or(Owner other) {
      return new Owner(
          cluster == null ? other.cluster : cluster,
          node == null ? other.node : node,
          group == null ? other.group : group,
          address == null ? other.address : address,
          isHost == null ? other.isHost : isHost);
    }
  }
}
