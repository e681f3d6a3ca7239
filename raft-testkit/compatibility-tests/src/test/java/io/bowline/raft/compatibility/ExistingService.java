package io.bowline.raft.compatibility;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.codec.ProtobufCodec;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.grpc.WireCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.logging.Logger;

/// A service with its own gRPC server and protobuf messages, which also runs a member over TLS.
/// [InstallTest] runs it on old libraries and the shaded transport. It answers each line of its
/// standard input with one line.
final class ExistingService implements StateMachine<Struct, Struct> {
  static final String CLUSTER = "test";
  static final Codec<Struct> CODEC = ProtobufCodec.of(Struct.parser());

  private Struct state = Struct.getDefaultInstance();

  @Override
  public void apply(CommittedBatch<Struct, Struct> batch) {
    while (batch.next()) {
      state = Struct.newBuilder(state).putAllFields(batch.command().getFieldsMap()).build();
      batch.reply(state);
    }
  }

  @Override
  public Struct query(Struct unused) {
    return state;
  }

  /// Returns a message whose map has these keys, in this order.
  static Struct fields(String... keys) {
    Struct.Builder struct = Struct.newBuilder();
    Arrays.stream(keys)
        .forEach(key -> struct.putFields(key, Value.newBuilder().setBoolValue(true).build()));
    return struct.build();
  }

  static String wireBytes() {
    return HexFormat.of().formatHex(WireCodec.encode(new Message.TimeoutNow(NodeId.of("n1"), 7)));
  }

  static RaftHost openHost(String id, GrpcTransport transport) throws Exception {
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of(CLUSTER))
            .node(NodeId.of(id))
            .transport(transport)
            .open();
    transport.serveAdmin(host);
    return host;
  }

  static GrpcTransport secureTransport(Path certificates, String address) {
    Tls tls =
        Tls.of(
            certificates.resolve("tls.crt"),
            certificates.resolve("tls.key"),
            certificates.resolve("ca.crt"));
    return GrpcTransport.builder().tls(tls).listen(address).build();
  }

  static RaftNode<Struct, Struct> bootstrap(RaftHost host, Path directory, String members)
      throws Exception {
    return host.group(GroupId.of("main"), new ExistingService())
        .commands(CODEC)
        .replies(CODEC)
        .directory(directory.resolve(host.node().value()))
        .bootstrap(Membership.parse(members));
  }

  /// Takes the certificates and the address of n3, a data directory, and the members.
  public static void main(String[] args) throws Exception {
    ServerBuilder<?> builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    Server own = builder.addService(new HealthStatusManager().getHealthService()).build().start();
    GrpcTransport plaintext = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
    try (RaftHost host = openHost("n3", secureTransport(Path.of(args[0]), args[1]));
        RaftHost plaintextHost = openHost("n4", plaintext);
        var client =
            bootstrap(host, Path.of(args[2]), args[3])
                .clientBuilder()
                .timeout(Duration.ofMinutes(1))
                .open()) {
      var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        System.out.println(
            switch (line) {
              case "write" ->
                  HexFormat.of()
                      .formatHex(
                          CODEC.encode(client.submitAndWait(fields("b", "a")).orElseThrow()));
              case "own health" -> health("127.0.0.1:" + own.getPort());
              case "host health" -> health(plaintextHost.address());
              case "wire" -> wireBytes();
              case "epoll" -> String.valueOf(networkThreadUsesEpoll());
              default -> Logger.getLogger(line).getFilter() == null ? "unfiltered" : "filtered";
            });
      }
    } finally {
      own.shutdownNow();
    }
  }

  private static String health(String address) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
    try {
      var request = HealthCheckRequest.getDefaultInstance();
      return HealthGrpc.newBlockingStub(channel).check(request).getStatus().name();
    } finally {
      channel.shutdownNow();
    }
  }

  private static boolean networkThreadUsesEpoll() {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(thread -> thread.getKey().getName().startsWith("bowline-grpc"))
        .flatMap(thread -> Arrays.stream(thread.getValue()))
        .anyMatch(frame -> frame.getClassName().matches("io\\.bowline\\.shaded\\..*\\.epoll\\..*"));
  }
}
