package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.random.RandomGenerator;

/// Runs the storage conformance tests on one group's part of a log that several Raft groups can
/// share. Log files are small, so that the tests span several.
class SharedLogConformanceTest extends StorageConformance {
  private static final Path DIRECTORY = Path.of("/data/host");

  private final Prng random = new Prng(1);

  @Override
  protected StorageMedium medium() {
    return StorageMedium.onDisk(SingleGroupProvider::new);
  }

  /// Opens and closes the shared log together with its only group.
  private final class SingleGroupProvider implements StorageProvider {
    private interface Opening {
      RaftStorage open(StorageProvider provider) throws StorageException;
    }

    private final Disk disk;

    SingleGroupProvider(Disk disk) {
      this.disk = disk;
    }

    private SharedLog log() throws StorageException {
      return SharedLog.open(
          DIRECTORY,
          StorageFixture.CLUSTER,
          StorageFixture.NODE,
          StorageOptions.defaults().withSegmentBytes(64 << 10),
          new SharedLog.Dependencies(disk, Runnable::run, Runnable::run, random));
    }

    @Override
    public Path location() {
      return null;
    }

    @Override
    public StorageProvider withApplicationLevel(int level) {
      return this;
    }

    @Override
    public boolean exists() throws StorageException {
      try {
        if (!disk.exists(DIRECTORY.resolve("identity"))) {
          return false;
        }
      } catch (IOException e) {
        throw StorageException.of("the identity", e);
      }
      try (SharedLog log = log()) {
        return log.storageProvider(StorageFixture.GROUP).exists();
      }
    }

    @Override
    public Identity owner() throws StorageException {
      try (SharedLog log = log()) {
        return log.storageProvider(StorageFixture.GROUP).owner();
      }
    }

    @Override
    public RaftStorage bootstrap(
        ClusterId cluster, GroupId group, NodeId node, Membership list, RandomGenerator draws)
        throws StorageException {
      return open(provider -> provider.bootstrap(cluster, group, node, list, draws));
    }

    @Override
    public RaftStorage join(
        ClusterId cluster, GroupId group, NodeId node, Membership self, RandomGenerator draws)
        throws StorageException {
      return open(provider -> provider.join(cluster, group, node, self, draws));
    }

    @Override
    public RaftStorage resume(ClusterId cluster, GroupId group, NodeId node, RandomGenerator draws)
        throws StorageException {
      return open(provider -> provider.resume(cluster, group, node, draws));
    }

    private RaftStorage open(Opening opening) throws StorageException {
      SharedLog log = log();
      try {
        return closing(opening.open(log.storageProvider(StorageFixture.GROUP)), log);
      } catch (StorageException e) {
        log.close();
        throw e;
      }
    }

    private static RaftStorage closing(RaftStorage storage, SharedLog log) {
      return (RaftStorage)
          Proxy.newProxyInstance(
              RaftStorage.class.getClassLoader(),
              new Class<?>[] {RaftStorage.class},
              (_, method, arguments) -> {
                try {
                  return method.invoke(storage, arguments);
                } catch (InvocationTargetException e) {
                  throw e.getCause();
                } finally {
                  if (method.getName().equals("close")) {
                    log.close();
                  }
                }
              });
    }
  }
}
