package io.bowline.raft.host.config;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.common.HostException;
import io.bowline.raft.host.common.HostException.Reason;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.common.ServiceDirectory;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Inspects a group's storage before anything is modified. It rejects a bootstrap, join or resume
/// that does not match what is stored, and logs how the storage was opened.
///
/// @param owner the stored identity, or `null` if the storage is empty
public record StoragePrecheck(
    String storageName, GroupId group, NodeId self, @Nullable Identity owner) {
  public static StoragePrecheck inspect(
      StorageProvider storage, String storageName, GroupId group, NodeId self)
      throws HostException {
    try {
      return new StoragePrecheck(
          storageName, group, self, storage.exists() ? storage.owner() : null);
    } catch (StorageException e) {
      throw HostException.of(e);
    }
  }

  public boolean isEmpty() {
    return owner == null;
  }

  /// Throws if the storage is empty and `other` holds a usable replica of this group and node. A
  /// restore was then probably given the wrong path, and a new replica would hide its data.
  public void requireNotMisplacedIn(GroupStorageProvider other, Path otherPath)
      throws HostException {
    Identity found;
    try {
      found = isEmpty() && other.exists() ? other.owner() : null;
    } catch (StorageException _) {
      return; // for example, a host directory or a file of the application
    }
    if (found != null
        && !found.fenced()
        && found.group().equals(group)
        && found.node().equals(self)) {
      throw misplaced(otherPath, "a replica of group " + group, storageName);
    }
  }

  /// Throws if a new host directory would hide the log of either layout, one level off.
  public static void requireHostNotMisplaced(Disk disk, Path directory) throws HostException {
    try {
      if (SharedLog.exists(disk, directory)) {
        return;
      }
    } catch (StorageException e) {
      throw HostException.of(e);
    }
    requireNoHostDirectoryNear(disk, directory);
    for (Path other : ServiceDirectory.oneLevelOff(directory)) {
      if (groupIdentity(disk, other) != null) {
        throw misplaced(other, "the directory of one group", directory.toString());
      }
    }
  }

  /// Throws if a new log in the given directory would hide a host directory, one level off.
  public static void requireNoHostDirectoryNear(Disk disk, Path directory) throws HostException {
    for (Path other : ServiceDirectory.oneLevelOff(directory)) {
      if (isHostDirectory(disk, other)) {
        throw misplaced(other, "a host directory", directory.toString());
      }
    }
  }

  private static boolean isHostDirectory(Disk disk, Path directory) {
    try {
      return SharedLogInspection.isHostDirectory(disk, directory);
    } catch (IOException _) {
      return false; // for example, the application has its own folder named "identity"
    }
  }

  private static @Nullable Identity groupIdentity(Disk disk, Path directory) {
    try {
      return new GroupStorageProvider(disk, directory, StorageOptions.defaults(), Runnable::run)
          .owner();
    } catch (StorageException _) {
      // It is not a group directory.
      return null;
    }
  }

  /// An unfinished `bowline disaster apply` fences a host directory with a group's file.
  public static void requireHostNotFenced(Disk disk, Path directory) throws HostException {
    Identity found = groupIdentity(disk, directory);
    if (found == null) {
      return;
    }
    try {
      found.requireNotFenced(directory.toString());
    } catch (StorageException e) {
      throw HostException.of(e);
    }
  }

  private static HostException misplaced(Path found, String contents, String expected) {
    return new HostException(
        Reason.NO_DIRECTORY,
        ("%s holds %s, but the node expects it in %s and would start empty. If a backup was restored"
                + " into the wrong directory, restore it into %3$s instead."
                + " Otherwise correct the configured directory, or move the old files away")
            .formatted(found, contents, expected));
  }

  /// Rejects a second bootstrap, which would discard the replica's vote and acknowledged entries.
  public void requireEmptyToBootstrap() throws HostException {
    if (owner != null) {
      boolean joined = owner.past().joined();
      throw new HostException(
          joined ? Reason.MADE_BY_JOIN : Reason.MADE_BY_BOOTSTRAP,
          describeContents(owner)
              + (joined ? ". Call join() or resume()" : ". Call resume()")
              + ", or choose an empty directory");
    }
  }

  /// Throws if `join()` is called on storage that `bootstrap()` created. The caller expects a new
  /// replica, so opening the storage would hide that it already holds data, possibly of a different
  /// group.
  public void requireJoinable() throws HostException {
    if (owner != null && !owner.past().joined()) {
      throw new HostException(
          Reason.MADE_BY_BOOTSTRAP,
          describeContents(owner)
              + ": resume it; to join, choose an empty directory, or run `bowline renew` on this one");
    }
  }

  public void requireResumable() throws HostException {
    if (owner == null) {
      throw new HostException(
          Reason.NO_DIRECTORY,
          storageName
              + " holds no storage. If data is expected, the path is wrong or the disk is"
              + " not mounted."
              + " Otherwise use bootstrap for a new group, or join for an existing one");
    }
  }

  private String describeContents(Identity found) {
    return storageName
        + " holds node "
        + found.node()
        + " of group "
        + found.group()
        + " and cluster "
        + found.cluster()
        + " already, "
        + describeHistory(found);
  }

  /// Describes whether the replica was created or resumed.
  public String describeOpened(String call, Identity opened) {
    String done =
        owner != null
            ? "is resuming incarnation " + opened.incarnation() + ", " + describeHistory(owner)
            : "found no data and created incarnation "
                + opened.incarnation()
                + (opened.past().joined() ? ", which is waiting to be added" : "");
    return call + " in " + storageName + " " + done;
  }

  private static String describeHistory(Identity found) {
    String made =
        !found.past().joined()
            ? "made by bootstrap"
            : found.before().isEmpty() ? "made by join" : "made by join or renew";
    String state =
        switch (found.founding().state()) {
          case FRESH, WRITTEN -> "bootstrap not complete";
          case JOINING -> "waiting to be added";
          case COMPLETE -> "with bootstrap ID " + found.founding().id();
        };
    List<Identity.Recovered> recoveries = found.past().recoveries();
    if (recoveries.isEmpty()) {
      return made + ", " + state;
    }
    Identity.Recovered last = recoveries.getLast();
    return made
        + ", "
        + state
        + ", recovered from bootstrap ID "
        + last.from()
        + " at "
        + last.entry();
  }
}
