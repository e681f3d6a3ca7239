package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A three-node group on loopback with real files. It has a [StableLeader], unless it resumes from
/// existing files. A test can make any node's state machine throw.
final class ThreeNodeCluster implements AutoCloseable {
  static final GroupId GROUP = GroupId.of("counts");

  final List<RaftHost> hosts = new ArrayList<>();
  final List<RaftNode<String, Long>> nodes = new ArrayList<>();
  final List<GrpcTransport> transports = new ArrayList<>();
  final GrpcClientTransport clients = GrpcClientTransport.plaintext();

  /// The node whose state machine throws on the next command, or null.
  volatile @Nullable NodeId broken;

  ThreeNodeCluster(Path directory, UnaryOperator<RaftHost.Builder> configureHost)
      throws RaftException {
    this(directory, configureHost, (_, transport) -> transport.plaintext());
  }

  ThreeNodeCluster(
      Path directory,
      UnaryOperator<RaftHost.Builder> configureHost,
      BiFunction<String, GrpcTransport.Builder, GrpcTransport.Builder> configureTransport)
      throws RaftException {
    try {
      openHosts(configureHost, configureTransport);
      startGroup(directory);
    } catch (RaftException | RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  private void openHosts(
      UnaryOperator<RaftHost.Builder> configureHost,
      BiFunction<String, GrpcTransport.Builder, GrpcTransport.Builder> configureTransport)
      throws RaftException {
    for (String id : List.of("n1", "n2", "n3")) {
      GrpcTransport transport =
          configureTransport.apply(id, NoHelloTimeout.builder().listen("127.0.0.1:0")).build();
      transports.add(transport);
      hosts.add(
          configureHost
              .apply(
                  RaftHost.builder()
                      .cluster(ClusterId.of("test"))
                      .node(NodeId.of(id))
                      .transport(transport))
              .open());
    }
  }

  private void startGroup(Path directory) throws RaftException {
    if (Files.exists(directory.resolve("n1"))) {
      // The default election timeout applies, because three voters must wait for it.
      for (RaftHost host : hosts) {
        nodes.add(group(host, directory).resume());
      }
    } else {
      nodes.addAll(
          StableLeader.start(
              hosts, host -> group(host, directory).config(StableLeader.config().build())));
    }
  }

  private GroupBuilder<String, Long> group(RaftHost host, Path directory) {
    return host.group(GROUP, new Machine(host.node()))
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .directory(directory.resolve(host.node().value()));
  }

  private final class Machine implements StateMachine<String, Long> {
    private final WordCountStateMachine counts = new WordCountStateMachine();
    private final NodeId self;

    Machine(NodeId self) {
      this.self = self;
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      if (self.equals(broken)) {
        throw new IllegalStateException("broken");
      }
      counts.apply(batch);
    }

    @Override
    public Long query(String word) {
      return counts.query(word);
    }
  }

  void serveAdmin() {
    for (int i = 0; i < hosts.size(); i++) {
      transports.get(i).serveAdmin(hosts.get(i));
    }
  }

  RaftClientBuilder<String, Long> client() {
    return RaftClient.builder()
        .cluster(ClusterId.of("test"))
        .group(GROUP)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .addresses(hosts.stream().map(RaftHost::address).toList())
        .transport(clients)
        .attemptTimeout(StableLeader.ELECTION_TIMEOUT)
        .timeout(Polling.TIMEOUT);
  }

  /// Waits until all nodes know a leader, and returns its position in `hosts` and `nodes`.
  int leader() {
    return await()
        .until(
            () ->
                IntStream.range(0, nodes.size())
                    .filter(i ->
                        nodes.get(i).isLeader()
                            && nodes.stream()
                                .allMatch(node -> hosts.get(i).node().equals(node.leader())))
                    .findFirst(),
            OptionalInt::isPresent)
        .orElseThrow();
  }

  @Override
  public void close() {
    clients.close();
    StableLeader.close(hosts);
  }
}
