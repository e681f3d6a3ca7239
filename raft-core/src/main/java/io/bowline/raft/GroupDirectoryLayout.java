package io.bowline.raft;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.rebuild.RebuildDecision;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.directory.SegmentedStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;

/** The steps of a rebuild that are specific to a group's own directory. */
record GroupDirectoryLayout(RaftHost host, GroupId group, Path path, SegmentedStorage storage)
    implements DirectoryRebuilder.Layout {
  @Override
  public RebuildDecision.Contents inspect() throws IOException {
    return new RebuildDecision.Contents(storage.incarnation()::equals, Map.of(), true);
  }

  @Override
  public void createReplicas(Set<GroupId> groups) throws IOException {
    if (!groups.equals(Set.of(group))) {
      throw new StorageException(
          "the directory of group '"
              + group
              + "' holds a rebuild of "
              + groups
              + ": correct the path");
    }
    if (!storage.exists()) {
      Membership self = Membership.of(Member.voter(host.node(), host.address()));
      RandomGenerator random = host.environment().random("rebuild " + group);
      storage.join(host.cluster(), group, host.node(), self, random).close();
    } else {
      // The process that created the replica may have died before its last fsync.
      host.environment().disk().syncDirectory(path);
    }
  }
}
