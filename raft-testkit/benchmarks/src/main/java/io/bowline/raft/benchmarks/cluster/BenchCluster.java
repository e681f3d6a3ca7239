package io.bowline.raft.benchmarks.cluster;

import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.fixtures.ScratchDirectory;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A cluster of server processes on empty directories, with a client and resource accounting.
public final class BenchCluster implements AutoCloseable {
  /// Placeholder in JVM flags that expands to a per-node file name prefix.
  public static final String NODE_PATH_PLACEHOLDER = "{node}";

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  public final ProcessCluster nodes;
  public final RaftClient<byte[], Long> client;

  /// The cluster's CA, or null without TLS.
  public final @Nullable OpenSslCa authority;

  private final @Nullable Tls tls;

  public BenchCluster(Path directory, int size, List<String> jvmFlags) throws IOException {
    this(directory, size, jvmFlags, false);
  }

  public BenchCluster(Path directory, int size, List<String> flags, boolean withTls)
      throws IOException {
    this(directory, size, flags, withTls, BenchNode.class);
  }

  /// Starts servers whose main class takes the [NodeArguments].
  public BenchCluster(
      Path directory, int size, List<String> flags, boolean withTls, Class<?> server)
      throws IOException {
    ScratchDirectory.clear(directory);
    this.authority = withTls ? new OpenSslCa(directory.resolve("certificates"), "bench") : null;
    this.tls = authority == null ? null : OpenSslCa.tls(issueCertificates(authority, size));
    this.nodes =
        new ProcessCluster(
            directory,
            size,
            (cluster, number) ->
                command(cluster, number, flags, server, tlsArguments(cluster.name(number))));
    nodes.startAll();
    nodes.awaitLeader(TIMEOUT);
    this.client = clientBuilder().transport(transport()).open();
  }

  private List<String> tlsArguments(String node) {
    return authority == null
        ? List.of()
        : List.of("tls=" + authority.directory().resolve("node/" + node));
  }

  /// Issues new certificates for all nodes and the client. Returns the client's certificate
  /// directory.
  public static Path issueCertificates(OpenSslCa authority, int size) throws IOException {
    for (int node = 1; node <= size; node++) {
      authority.issue("node/n" + node);
    }
    return authority.issue("client/honest");
  }

  /// Creates a client transport with its own connections.
  public GrpcClientTransport transport() {
    return tls == null
        ? GrpcClientTransport.plaintext()
        : GrpcClientTransport.builder().tls(tls).build();
  }

  /// Returns a client builder that still needs a transport.
  public RaftClientBuilder<byte[], Long> clientBuilder() {
    return RaftClient.builder()
        .cluster(ClusterId.of(BenchNode.CLUSTER))
        .group(BenchNode.GROUP)
        .commands(CommandCounter.OPAQUE)
        .replies(Codec.int64())
        .addresses(nodes.addresses());
  }

  public int leader() {
    return nodes.awaitLeader(TIMEOUT);
  }

  /// Sends a control command to a node, with a timeout long enough for a busy or starting process.
  public Report ask(int number, String question) throws IOException {
    return Report.parse(
        nodes
            .process(number)
            .ask(question, TIMEOUT)
            .orElseThrow(() ->
                new IOException(
                    "a benchmark server did not answer a control command: see its log "
                        + nodes.log(number))));
  }

  /// Returns the highest term among the nodes that respond.
  public long term() {
    return IntStream.range(0, nodes.size())
        .mapToLong(number -> nodes.report(number).map(report -> report.number("term")).orElse(0L))
        .max()
        .orElseThrow();
  }

  /// Waits until the node reaches the leader's current applied index.
  public void awaitCaughtUp(int number) throws IOException {
    long applied = ask(leader(), "status").number("applied");
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (ask(number, "status").number("applied") < applied) {
      if (System.nanoTime() - deadline > 0) {
        throw new IOException(
            "a benchmark server did not catch up with the leader in time: see its log "
                + nodes.log(number));
      }
      Sleeper.seconds(0.05);
    }
  }

  /// Returns the command line of one server, which also gets the given arguments.
  public static List<String> command(
      ProcessCluster cluster,
      int number,
      List<String> jvmFlags,
      Class<?> server,
      List<String> arguments) {
    List<String> flags = new ArrayList<>(jvmFlags);
    flags.replaceAll(flag -> flag.replace(NODE_PATH_PLACEHOLDER, cluster.data(number).toString()));
    flags.add(SystemStats.KEEP_COMPILER_THREADS);
    return ProcessCluster.java(
        flags, server.getName(), NodeArguments.format(cluster, number, arguments));
  }

  @Override
  public void close() throws IOException {
    client.close();
    nodes.close();
  }
}
