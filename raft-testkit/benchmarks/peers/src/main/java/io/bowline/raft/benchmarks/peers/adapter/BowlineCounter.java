package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.benchmarks.cluster.CommandCounter;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.NodeStartup;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Counters on Bowline with its default settings, and its client with sessions. Several groups
/// share a host directory, and each write goes to a random one.
///
/// This class also runs on the baseline's library, so it must use only released APIs.
///
/// @param certificates null for plaintext
public record BowlineCounter(int groups, @Nullable Certificates certificates) implements Adapter {
  static final ClusterId CLUSTER = ClusterId.of("peers");
  private static final byte[] QUERY = new byte[0];

  @Override
  public AutoCloseable startServer(int number, Path directory, Endpoints endpoints)
      throws RaftException {
    if (groups == 1) {
      return startOneGroup(number, directory, endpoints);
    }
    RaftHost host = hostBuilder(number, endpoints, certificates).open();
    HostDirectory log =
        host.directory(directory, StorageOptions.defaults(), BowlineCounter::counter);
    if (log.groups().isEmpty()) {
      for (int i = 0; i < groups; i++) {
        counter(host, group(i)).storage(log.place(group(i))).bootstrap(members(endpoints));
      }
    } else {
      var _ = log.resumeAll(_ -> {});
    }
    return host;
  }

  private CounterServer startOneGroup(int number, Path directory, Endpoints endpoints)
      throws RaftException {
    AppendCounter appends = new AppendCounter();
    RaftHost host =
        hostBuilder(number, appends.observe(transport(number, endpoints, certificates)))
            .disk(new StallingDisk(number))
            .open();
    RaftNode<byte[], Long> node =
        NodeStartup.open(counter(host, group(0)).directory(directory), members(endpoints));
    return new CounterServer(node::isLeader, new LocalClient(node), appends, host::close);
  }

  private record LocalClient(RaftNode<byte[], Long> node) implements Client {
    @Override
    public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
      byte[] payload = Client.payload(bytes);
      return () -> node.propose(payload);
    }

    @Override
    public CompletableFuture<Outcome<Long>> read() {
      return node.read(QUERY);
    }

    /// Also works after this server has lost its leadership.
    @Override
    public long applied() {
      return node.read(QUERY, ReadMode.anyMember()).join().orElseThrow();
    }
  }

  static RaftHost.Builder hostBuilder(
      int number, Endpoints endpoints, @Nullable Certificates certificates) {
    return hostBuilder(number, transport(number, endpoints, certificates));
  }

  private static RaftHost.Builder hostBuilder(int number, Transport transport) {
    return RaftHost.builder().cluster(CLUSTER).node(node(number)).transport(transport);
  }

  private static Transport transport(
      int number, Endpoints endpoints, @Nullable Certificates certificates) {
    GrpcTransport.Builder transport = GrpcTransport.builder().listen(endpoints.address(number, 0));
    if (certificates == null) {
      transport.plaintext();
    } else {
      transport.tls(OpenSslCa.tls(certificates.ofServer(number)));
    }
    return transport.build();
  }

  static GrpcClientTransport.Builder clientTransport(@Nullable Certificates certificates) {
    return certificates == null
        ? GrpcClientTransport.builder().plaintext()
        : GrpcClientTransport.builder().tls(OpenSslCa.tls(certificates.ofClient()));
  }

  static Membership members(Endpoints endpoints) {
    return Membership.of(
        IntStream.range(0, Endpoints.SERVERS)
            .mapToObj(number -> Member.voter(node(number), endpoints.address(number, 0)))
            .toArray(Member[]::new));
  }

  static NodeId node(int number) {
    return NodeId.of("n" + (number + 1));
  }

  private static GroupId group(int number) {
    return GroupId.of("g" + number);
  }

  private static GroupBuilder<byte[], Long> counter(RaftHost host, GroupId group) {
    return host.group(group, new CommandCounter())
        .commands(CommandCounter.OPAQUE)
        .replies(Codec.int64());
  }

  @Override
  public Client connect(Endpoints endpoints) {
    GrpcClientTransport transport = clientTransport(certificates).build();
    List<RaftClient<byte[], Long>> clients = new ArrayList<>();
    for (int number = 0; number < groups; number++) {
      clients.add(
          RaftClient.builder()
              .cluster(CLUSTER)
              .group(group(number))
              .commands(CommandCounter.OPAQUE)
              .replies(Codec.int64())
              .addresses(endpoints.addresses())
              .transport(transport)
              .callbackExecutor(Runnable::run) // Inline, as in the other systems' clients.
              .open());
    }
    return new Client() {
      @Override
      public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
        byte[] payload = Client.payload(bytes);
        return () -> clients.get(ThreadLocalRandom.current().nextInt(groups)).submit(payload);
      }

      @Override
      public CompletableFuture<Outcome<Long>> read() {
        return clients.getFirst().query(QUERY);
      }

      @Override
      public long applied() {
        var counts = clients.stream().map(client -> client.query(QUERY)).toList();
        long sum = 0;
        for (CompletableFuture<Outcome<Long>> count : counts) {
          if (!(count.join() instanceof Outcome.Committed<Long> done)) {
            throw new IllegalStateException("cannot read a counter: " + count.join());
          }
          sum += done.reply();
        }
        return sum;
      }
    };
  }
}
