package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.storage.StoredGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Reads a host directory as a start does, and changes nothing. */
public final class Inspection {
  private Inspection() {}

  /** Its groups, in the order of their ids; nobody may have it open. */
  public static List<StoredGroup> of(Disk disk, Path directory) throws IOException {
    Head head = Head.read(disk, directory);
    Contents contents = new Start(new Segments(disk, directory, head)).read();
    List<StoredGroup> groups = new ArrayList<>();
    for (GroupLog log : contents.groups().values()) {
      byte[] identity = Objects.requireNonNull(contents.values.get(log.owner, Kind.IDENTITY));
      groups.add(
          new StoredGroup(
              Forms.identity(identity, head, log.owner),
              Forms.ballot(contents.values.get(log.owner, Kind.BALLOT)),
              log.shape(),
              log.bytes()));
    }
    return groups;
  }

  /** Whether its identity begins as that of a host directory does. */
  public static boolean isHostDirectory(Disk disk, Path directory) throws IOException {
    return Head.isIn(disk, directory);
  }
}
