package io.bowline.raft.host.rebuild;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.group.GroupStorageProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// The steps of a rebuild that are specific to a group's own directory.
public record GroupDirectoryLayout(
    ClusterId cluster,
    NodeId node,
    Supplier<String> address,
    NodeEnvironment environment,
    GroupId group,
    Path path,
    GroupStorageProvider storage)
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
      Membership self = Membership.of(Member.voter(node, address.get()));
      RandomGenerator random = environment.random("rebuild " + group);
      storage.join(cluster, group, node, self, random).close();
    } else {
      // The process that created the replica may have died before its last fsync.
      environment.disk().syncDirectory(path);
    }
  }
}
