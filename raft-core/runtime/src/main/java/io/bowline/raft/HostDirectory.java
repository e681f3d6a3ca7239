package io.bowline.raft;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.host.HostCallbacks;
import io.bowline.raft.host.ReplicaDirectory;
import io.bowline.raft.host.common.HostException;
import io.bowline.raft.host.config.StoragePrecheck;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.NodeLogContext;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.shared.SharedLog;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// A directory that stores many groups of one host in a single shared log, under a single lock.
/// Concurrent writes from different groups share one fsync, and a failed fsync halts all of the
/// groups. See docs/guide/multi-group.md.
///
/// Thread-safe and non-blocking. Futures complete on the callback executor, never exceptionally.
/// The directory is closed with its host.
public final class HostDirectory {
  private static final GuardedLogger LOG = GuardedLogger.of(HostDirectory.class);

  private final SharedLog log;
  final ReplicaDirectory replicas;
  private final Executor callbacks;

  private HostDirectory(SharedLog log, ReplicaDirectory replicas, Executor callbacks) {
    this.log = log;
    this.replicas = replicas;
    this.callbacks = callbacks;
  }

  static HostDirectory open(RaftHost host, Path path, StorageOptions options, GroupFactory factory)
      throws HostException {
    host.nodes.requireOpen();
    NodeEnvironment environment = host.environment();
    StoragePrecheck.requireHostNotMisplaced(environment.disk(), path);
    StoragePrecheck.requireHostNotFenced(environment.disk(), path);
    SharedLog.Dependencies parts =
        new SharedLog.Dependencies(
            environment.disk(),
            environment.executor(Stage.LOG),
            environment.executor(Stage.MAINTENANCE),
            environment.random("directory " + path),
            environment.blockingLogExecutor());
    try {
      SharedLog log = SharedLog.open(path, host.cluster(), host.node(), options, parts);
      try {
        ReplicaDirectory replicas =
            new ReplicaDirectory(
                host.node(),
                environment,
                host.transport(),
                LOG,
                path,
                options,
                log,
                new FactoryAdapter(host, factory, log),
                host.nodes,
                host.directories,
                host.services.requestGuard);
        log.onFailedRead(file -> host.scrubber.verifySoon(replicas.scrubTarget(), file));
        replicas.finishInterruptedDestroys();
        host.directories.add(replicas);
        host.indexLimiter.watch(log);
        return new HostDirectory(log, replicas, HostCallbacks.executor(environment));
      } catch (StorageException | RuntimeException | Error e) {
        log.close();
        throw e;
      }
    } catch (StorageException e) {
      throw HostException.of(e);
    }
  }

  /// Returns the groups stored in this directory, whether or not they are open.
  ///
  /// @return the group IDs, sorted
  public SortedSet<GroupId> groups() {
    return log.groups();
  }

  /// Returns the storage provider for a group that the application opens itself.
  ///
  /// @param group the group ID
  /// @return the provider to pass to [GroupBuilder#storage]
  public StorageProvider place(GroupId group) {
    return log.storageProvider(group);
  }

  /// Returns the size of the shared log on disk.
  ///
  /// @return the size in bytes; after obsolete data has been reclaimed, at most twice [#liveBytes]
  ///   plus three segments, unless many entries are just under half a segment
  public long logBytes() {
    return log.bytes();
  }

  /// Returns how much of the shared log is still needed.
  ///
  /// @return the bytes of entries that no snapshot covers, plus term, vote and bootstrap records
  public long liveBytes() {
    return log.liveBytes();
  }

  /// Opens all stored groups that are not open yet. To avoid an election storm, groups are opened
  /// only as fast as they find leaders, or about 20 per second if none does.
  ///
  /// Under autopilot, first open all host directories of the host. After this call, autopilot
  /// replaces the replicas that no open directory stores, and retries each open that failed.
  ///
  /// @param progress receives the number of groups processed so far, on a host thread
  /// @return the groups that failed to open; all others are running
  public CompletableFuture<GroupsOutcome<GroupId>> resumeAll(IntConsumer progress) {
    return GroupsOutcome.of(replicas.resumeAll(progress), callbacks);
  }

  private record FactoryAdapter(RaftHost host, GroupFactory factory, SharedLog log)
      implements ReplicaDirectory.Application {
    @Override
    public void create(GroupId group, @Nullable Membership initial) throws RaftException {
      if (initial == null) {
        describe(group).join();
      } else {
        describe(group).bootstrap(initial);
      }
    }

    @Override
    public void resume(GroupId group, boolean quiet) throws Exception {
      try {
        describe(group).quietStart(quiet).resume();
      } catch (Exception | Error e) {
        if (log.holds(group)) {
          host.metrics.onOpenFailed(group);
        }
        throw e;
      }
    }

    @Override
    public void destroyed(GroupId group) throws Exception {
      host.metrics.clearFailedOpen(group);
      BlockedCallDetector.Call call = watch(group);
      try {
        factory.destroyed(host, group);
      } finally {
        host.nodes.databases.onDestroyed(group);
        call.end();
      }
    }

    private GroupBuilder<?, ?> describe(GroupId group) {
      BlockedCallDetector.Call call = watch(group);
      try {
        return factory.describe(host, group).placed().storage(log.storageProvider(group));
      } finally {
        call.end();
      }
    }

    private BlockedCallDetector.Call watch(GroupId group) {
      return host.environment()
          .blockedCalls()
          .begin(
              "the GroupFactory",
              new NodeLogContext(host.node(), group),
              BlockedCallDetector.SHORT_CALL_SECONDS);
    }
  }
}
