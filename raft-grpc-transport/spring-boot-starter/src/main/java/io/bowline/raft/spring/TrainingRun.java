package io.bowline.raft.spring;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.util.FileSystemUtils;

/// Supports the training run for class data sharing or the AOT cache, in which Spring creates all
/// beans and then halts the JVM. Such a run must not touch the real data, port or peers.
///
/// Opening the group later, in a `Lifecycle`, would achieve that too, but other beans could then
/// not use the node while they initialize.
final class TrainingRun {
  private TrainingRun() {}

  /// This is not a bean condition, because Spring AOT fixes conditions at build time.
  static boolean isActive() {
    return DefaultLifecycleProcessor.ON_REFRESH_VALUE.equalsIgnoreCase(
        SpringProperties.getProperty(DefaultLifecycleProcessor.EXIT_PROPERTY_NAME));
  }

  /// Returns a node that refuses every request. Opening it loads the classes that a real start
  /// needs. It is closed and deleted immediately, because the JVM halts without destroying any
  /// bean.
  static <C, R> RaftNode<C, R> closedNode(
      RaftHost host, GroupId group, Codec<C> commands, Codec<R> replies)
      throws RaftException, IOException {
    LoggerFactory.getLogger(TrainingRun.class)
        .info(
            "training run (spring.context.exit=onRefresh): using a temporary node that joins no group");
    Path directory = Files.createTempDirectory("bowline-training");
    try (RaftNode<C, R> node =
        host.group(group, new UnusedStateMachine<C, R>())
            .commands(commands)
            .replies(replies)
            .directory(directory)
            .join()) {
      return node;
    } finally {
      FileSystemUtils.deleteRecursively(directory);
    }
  }

  /// Replaces the application's state machine, which may have durable state of its own.
  private static final class UnusedStateMachine<C, R> implements StateMachine<C, R> {
    @Override
    public void apply(CommittedBatch<C, R> batch) {
      throw new IllegalStateException("a training run must not apply commands");
    }

    @Override
    public R query(C query) {
      throw new IllegalStateException("a training run has no state to query");
    }
  }
}
