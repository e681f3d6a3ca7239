package io.bowline.raft.cli.view;

import static org.awaitility.Awaitility.await;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.Pacer;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Three in-process hosts with several groups. A client writes continuously to the first group.
final class ClusterUnderLoad implements AutoCloseable {
  static final List<String> GROUPS =
      List.of("accounts", "carts", "orders-1", "orders-2", "orders-10", "stock");

  final List<RaftHost> hosts = new ArrayList<>();
  private final GrpcClientTransport transport = GrpcClientTransport.plaintext();
  private final Pacer pacer;
  private final RaftClient<String, Long> client;

  ClusterUnderLoad(Path directory) throws RaftException {
    for (String id : List.of("n1", "n2", "n3")) {
      GrpcTransport hostTransport =
          GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
      hosts.add(
          RaftHost.builder()
              .cluster(ClusterId.of("shop"))
              .node(NodeId.of(id))
              .transport(hostTransport)
              .open());
      hostTransport.serveAdmin(hosts.getLast());
    }
    Membership members =
        Membership.of(
            hosts.stream()
                .map(host -> Member.voter(host.node(), host.address()))
                .toArray(Member[]::new));
    for (RaftHost host : hosts) {
      for (String group : GROUPS) {
        host.group(GroupId.of(group), new Counter())
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .directory(directory.resolve(host.node() + "-" + group))
            .bootstrap(members);
      }
    }
    client =
        RaftClient.builder()
            .cluster(ClusterId.of("shop"))
            .group(GroupId.of(GROUPS.getFirst()))
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .addresses(hosts.stream().map(RaftHost::address).toList())
            .transport(transport)
            .open();
    pacer =
        Pacer.repeating(
            Duration.ofMillis(20),
            500,
            () -> {
              var _ = client.submit("one");
            });
  }

  /// The node that leads the first group.
  RaftNode<?, ?> leader() {
    return await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () ->
                hosts.stream()
                    .<RaftNode<?, ?>>flatMap(host -> host.groups().values().stream().limit(1))
                    .filter(RaftNode::isLeader)
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  @Override
  public void close() {
    pacer.close();
    client.close();
    transport.close();
    hosts.forEach(RaftHost::close);
  }

  private static final class Counter implements StateMachine<String, Long>, Snapshottable {
    private long count;

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(++count);
      }
    }

    @Override
    public Long query(String any) {
      return count;
    }

    @Override
    public StateSnapshot snapshot() {
      long then = count;
      return out -> new DataOutputStream(out).writeLong(then);
    }

    @Override
    public void restore(InputStream state) throws IOException {
      count = new DataInputStream(state).readLong();
    }
  }
}
