package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.storage.StoredGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Reads a host directory as a start does, and changes nothing. */
public final class SharedLogInspection {
  private SharedLogInspection() {}

  /** Its groups, in the order of their ids; nobody may have it open. */
  public static List<StoredGroup> of(Disk disk, Path directory) throws IOException {
    SharedLogManifest head = SharedLogManifest.read(disk, directory);
    LiveRecordIndex contents =
        new SharedLogRecovery(new SegmentFiles(disk, directory, head)).read();
    List<StoredGroup> groups = new ArrayList<>();
    for (GroupLogIndex log : contents.groups().values()) {
      byte[] identity = Objects.requireNonNull(contents.values.get(log.owner, RecordKind.IDENTITY));
      groups.add(
          new StoredGroup(
              MetadataCodec.identity(identity, head, log.owner),
              MetadataCodec.ballot(contents.values.get(log.owner, RecordKind.BALLOT)),
              log.shape(),
              log.bytes()));
    }
    return groups;
  }

  /** Whether its identity begins as that of a host directory does. */
  public static boolean isHostDirectory(Disk disk, Path directory) throws IOException {
    return SharedLogManifest.isIn(disk, directory);
  }
}
