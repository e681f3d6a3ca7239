package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.log.LogFiles;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The files beside a log that say what it must hold: the newest ballot slot and the snapshots. A
 * start and an inspection read the log against them in the same way.
 */
record LogEvidence(BallotSlot slot, SnapshotFiles snapshots) {
  /**
   * Reads the log, which changes nothing.
   *
   * @throws StorageException if not all of it can be believed
   */
  void read(LogFiles log, Identity owner, Path directory) throws IOException {
    Hints hints = slot.hints();
    if (hints.wholeUpTo() != 0 || !hints.votePosition().equals(EntryId.ZERO)) {
      throw new StorageException(
          directory
              + ": the ballot says that the log is whole up to "
              + hints.wholeUpTo()
              + " only: its repair needs a newer version than feature level 1");
    }
    SnapshotMeta newest = snapshots.newest();
    log.read(
        owner,
        hints.durableBlock(),
        Math.max(hints.durableBlock(), hints.atBlock()),
        slot.ballot().term(),
        newest == null ? EntryId.ZERO : newest.last(),
        snapshots.namedIndex());
  }
}
