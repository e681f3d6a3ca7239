package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.storage.StoredGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Reads a host directory as recovery would, without changing it. */
public final class SharedLogInspection {
  private SharedLogInspection() {}

  /** Returns the stored groups, sorted by ID. The directory must not be in use. */
  public static List<StoredGroup> of(Disk disk, Path directory) throws IOException {
    SharedLogManifest manifest = SharedLogManifest.read(disk, directory);
    LiveRecordIndex contents =
        new SharedLogRecovery(new SegmentFiles(disk, directory, manifest)).read();
    List<StoredGroup> groups = new ArrayList<>();
    for (GroupLogIndex log : contents.groups().values()) {
      byte[] identity =
          Objects.requireNonNull(contents.metadata.get(log.owner, RecordKind.IDENTITY));
      groups.add(
          new StoredGroup(
              MetadataCodec.identity(identity, manifest, log.owner),
              MetadataCodec.ballot(contents.metadata.get(log.owner, RecordKind.BALLOT)),
              log.shape(),
              log.bytes()));
    }
    return groups;
  }

  /** Returns whether the identity file has the magic number of a host directory. */
  public static boolean isHostDirectory(Disk disk, Path directory) throws IOException {
    return SharedLogManifest.existsIn(disk, directory);
  }
}
