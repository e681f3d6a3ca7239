package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StoredGroup;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;

/** A stopped host's shared log, together with the journals that qualify its replicas. */
record StoppedHost(
    Disk disk,
    Path path,
    SharedLogInspection log,
    DestroyJournal destroys,
    UnfinishedRebuild rebuild) {

  static StoppedHost of(Disk disk, Path path, SharedLogInspection log) throws IOException {
    return new StoppedHost(
        disk, path, log, new DestroyJournal(disk, path), new UnfinishedRebuild(disk, path, true));
  }

  /** Reads a group, which must exist, and verifies its newest snapshot. */
  Survivor survivor(GroupId id) throws IOException {
    StoredGroup group = log.group(id);
    Identity identity = group.identity();
    RecoverableState state = RecoverableState.of(disk, log, group);
    SnapshotFiles snapshots =
        new SnapshotFiles(disk, log.snapshotDirectory(identity.incarnation()), 0);
    return new Survivor(
        path,
        identity,
        state,
        destroys.contains(id),
        rebuild.oldFiles(identity, state),
        snapshots.marks().unappliedMarker());
  }
}
