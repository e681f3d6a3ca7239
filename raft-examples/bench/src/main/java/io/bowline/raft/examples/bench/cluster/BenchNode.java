package io.bowline.raft.examples.bench.cluster;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.examples.bench.measure.CountingDisk;
import io.bowline.raft.examples.bench.measure.GcStats;
import io.bowline.raft.examples.bench.measure.ResourceCounts;
import io.bowline.raft.examples.bench.measure.StallMonitor;
import io.bowline.raft.examples.fixtures.OpenSslCa;
import io.bowline.raft.examples.lab.ParentLink;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A benchmark server process: {@code NUMBER DIRECTORY ADDRESS...}. Reports its status and disk
 * activity to the parent. On SIGTERM it closes the host, which transfers leadership.
 */
public final class BenchNode {
  public static final GroupId GROUP = GroupId.of("bench");

  private static final String LEASE_MILLIS = "bench.leaseMillis";

  private static final String CERTIFICATES = "bench.certificates";

  private static final String WATCHES = "bench.watches";

  /** The JVM flag that makes a server run a {@link LastKeyRegister}. */
  public static final String WATCHES_FLAG = "-D" + WATCHES + "=true";

  private BenchNode() {}

  /** Returns the JVM flag that enables TLS on a server. */
  static String tlsFlag(OpenSslCa authority) {
    return "-D" + CERTIFICATES + "=" + authority.directory();
  }

  private static GrpcTransport transport(Member self) {
    String certificates = System.getProperty(CERTIFICATES);
    GrpcTransport.Builder builder = GrpcTransport.builder().listen(self.address());
    return (certificates == null
            ? builder.plaintext()
            : builder.tls(OpenSslCa.tls(Path.of(certificates, "node", self.id().value()))))
        .build();
  }

  /**
   * Returns the JVM flag that sets the {@code leaseBound} setting for leader leases when the group
   * is created. A value of 0 disables leases.
   */
  public static String leaseFlag(long millis) {
    return "-D" + LEASE_MILLIS + "=" + millis;
  }

  public static void main(String[] args) throws Exception {
    int number = Integer.parseInt(args[0]);
    Path directory = Path.of(args[1]);
    List<String> addresses = List.of(args).subList(2, args.length);
    CountingDisk disk = new CountingDisk(StallMonitor.monitorIfEnabled(new FileDisk()));
    GrpcTransport transport = transport(member(number, addresses));
    try (RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("bench"))
            .node(member(number, addresses).id())
            .transport(transport)
            .disk(disk)
            .open()) {
      boolean watches = Boolean.getBoolean(WATCHES);
      RaftNode<byte[], Long> node =
          host.group(GROUP, watches ? new LastKeyRegister() : new CommandCounter())
              .commands(watches ? Codec.bytes() : CommandCounter.OPAQUE)
              .replies(Codec.int64())
              .directory(directory)
              .bootstrapOrResume(membership(addresses));
      Runtime.getRuntime().addShutdownHook(new Thread(host::close, "stop"));
      ParentLink.serve(
          question ->
              switch (question) {
                case "snapshot" -> node.snapshot().join().toString();
                case ResourceCounts.COMMAND -> ResourceCounts.report(disk);
                case "memory" ->
                    "live=" + GcStats.liveHeapBytes() + " direct=" + GcStats.directBytes();
                default -> report(node.status().join(), disk);
              });
    }
  }

  private static Membership membership(List<String> addresses) {
    Member[] members = new Member[addresses.size()];
    for (int i = 0; i < members.length; i++) {
      members[i] = member(i, addresses);
    }
    GroupSettings usual = GroupSettings.defaults();
    return new Membership(
        List.of(members),
        new GroupSettings(
            usual.sessionLifetimeNanos(),
            usual.maxSessions(),
            usual.maxRepliesPerSession(),
            Duration.ofMillis(Long.getLong(LEASE_MILLIS, 0)).toNanos(),
            usual.featureLevel()));
  }

  private static Member member(int number, List<String> addresses) {
    return Member.voter(NodeId.of("n" + (number + 1)), addresses.get(number));
  }

  private static String report(NodeStatus status, CountingDisk disk) {
    return "role="
        + status.role()
        + " term="
        + status.term()
        + " applied="
        + status.lastApplied()
        + " forces="
        + disk.fsyncs()
        + " bytes="
        + disk.bytesWritten()
        + " zeros="
        + disk.zerosWritten()
        + " allocated="
        + GcStats.allocatedBytes()
        + " heap="
        + GcStats.heapBytesAfterCollection();
  }
}
