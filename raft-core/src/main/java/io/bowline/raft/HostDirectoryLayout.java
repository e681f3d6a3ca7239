package io.bowline.raft;

import io.bowline.raft.host.rebuild.RebuildDecision;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.DamagedLogInventory;
import io.bowline.raft.storage.shared.SharedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;

/** The steps of a rebuild that are specific to a host directory. */
record HostDirectoryLayout(RaftHost host, Path path, StorageOptions options)
    implements DirectoryRebuilder.Layout {
  DirectoryRebuilder.Target target() {
    return new DirectoryRebuilder.Target(path, null, Map.of(), this);
  }

  @Override
  public RebuildDecision.Contents inspect() throws IOException {
    DamagedLogInventory inventory =
        DamagedLogInventory.read(host.environment().disk(), path, host.cluster(), host.node());
    return new RebuildDecision.Contents(
        inventory::owns, inventory.replicas(), inventory.isComplete());
  }

  @Override
  public void createReplicas(Set<GroupId> groups) throws IOException {
    NodeEnvironment environment = host.environment();
    RandomGenerator random = environment.random("rebuild " + path);
    Membership self = Membership.of(Member.voter(host.node(), host.address()));
    SharedLog.Dependencies dependencies =
        new SharedLog.Dependencies(
            environment.disk(),
            environment.executor(Stage.LOG),
            environment.executor(Stage.BACKGROUND),
            random);
    try (SharedLog log = SharedLog.open(path, host.cluster(), host.node(), options, dependencies)) {
      for (GroupId group : groups) {
        StorageProvider storage = log.storageProvider(group);
        if (!storage.exists()) {
          storage.join(host.cluster(), group, host.node(), self, random).close();
        }
      }
    }
  }
}
