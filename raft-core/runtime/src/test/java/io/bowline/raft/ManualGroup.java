package io.bowline.raft;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Runs a single-member group through the public API in virtual time, and records its warnings.
final class ManualGroup implements AutoCloseable {
  final ManualEnvironment environment = new ManualEnvironment();
  final List<String> warnings = new ArrayList<>();
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final RaftHost host;
  private final GuardedLogger.@Nullable Diversion previous;

  ManualGroup() throws RaftException {
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("c"))
            .node(NodeId.of("n1"))
            .transport(network.transport("local:1"))
            .environment(environment)
            .open();
    previous =
        GuardedLogger.divert((level, text) -> {
          if (level.equals("WARN")) {
            warnings.add(text.get());
          }
        });
  }

  GroupBuilder<String, Long> builder(StateMachine<String, Long> machine) {
    return host.group(GroupId.of("g"), machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
        .directory(Path.of("/data/g"));
  }

  /// Bootstraps or resumes the group, and runs until it leads.
  RaftNode<String, Long> open(GroupBuilder<String, Long> builder, boolean isNew)
      throws RaftException {
    RaftNode<String, Long> node =
        isNew ? builder.bootstrap(OneNodeGroups.SINGLE_MEMBER) : builder.resume();
    environment.advance(ManualEnvironment.MILLI);
    assertThat(node.leader()).isEqualTo(host.node());
    return node;
  }

  /// Closes the node, and checks that it leaves no task or timer behind.
  void closeNode(RaftNode<?, ?> node) {
    CompletableFuture<?> closed = node.closeAsync();
    environment.advance(SECOND);
    assertThat(closed).isCompleted();
    assertThat(node.runtime().isIdle()).isTrue();
  }

  @Override
  public void close() {
    GuardedLogger.divert(previous);
    network.close();
  }
}
