package io.bowline.raft.host.rebuild;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.shared.offline.DamagedLogInventory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/// The steps of a rebuild that are specific to a host directory.
public record HostDirectoryLayout(
    ClusterId cluster,
    NodeId node,
    Supplier<String> address,
    NodeEnvironment environment,
    Path path,
    StorageOptions options)
    implements DirectoryRebuilder.Layout {
  public DirectoryRebuilder.Target target() {
    return new DirectoryRebuilder.Target(path, null, Map.of(), this);
  }

  @Override
  public RebuildDecision.Contents inspect() throws IOException {
    DamagedLogInventory inventory =
        DamagedLogInventory.read(environment.disk(), path, cluster, node);
    return new RebuildDecision.Contents(
        inventory::owns, inventory.replicas(), inventory.isComplete());
  }

  @Override
  public void createReplicas(Set<GroupId> groups) throws IOException {
    RandomGenerator random = environment.random("rebuild " + path);
    Membership self = Membership.of(Member.voter(node, address.get()));
    SharedLog.Dependencies dependencies =
        new SharedLog.Dependencies(
            environment.disk(),
            environment.executor(Stage.LOG),
            environment.executor(Stage.BACKGROUND),
            random);
    try (SharedLog log = SharedLog.open(path, cluster, node, options, dependencies)) {
      for (GroupId group : groups) {
        StorageProvider storage = log.storageProvider(group);
        if (!storage.exists()) {
          storage.join(cluster, group, node, self, random).close();
        }
      }
    }
  }
}
