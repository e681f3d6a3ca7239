package io.bowline.raft.examples.etcd;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Runs the three nodes on loopback, or one of them.
public final class EtcdMain {
  public static void main(String[] args) throws Exception {
    if (!String.join("\n", args).matches(".+\n\\d{1,5}(\n[123])?")) {
      throw new IllegalArgumentException("usage: DIRECTORY FIRST_OF_SIX_PORTS [1|2|3]");
    }
    for (int number : args.length > 2 ? List.of(Integer.valueOf(args[2])) : List.of(1, 2, 3)) {
      start(number, Files.createDirectories(Path.of(args[0])), Integer.parseInt(args[1]));
    }
    Thread.currentThread().join(); // The library's threads do not keep the process alive.
  }

  /// Every start is the same. Autopilot forms the group, and replaces a node that lost its data.
  private static void start(int number, Path data, int first) throws Exception {
    int port = first + number - 1;
    String hosts = "n1=127.0.0.1:%s, n2=127.0.0.1:%s, n3=127.0.0.1:%s";
    var autopilot = AutopilotConfig.of(hosts.formatted(first + 3, first + 4, first + 5));
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("etcd"))
            .node(NodeId.of("n" + number))
            .autopilot(autopilot.withBootstrap(true))
            .transport(
                GrpcTransport.builder().plaintext().listen("127.0.0.1:" + (port + 3)).build())
            .open();
    Runtime.getRuntime().addShutdownHook(new Thread(host::close));
    var group = host.group(GroupId.of("etcd"), EtcdService.SERVICE);
    new EtcdServer().start(group.directory(data.resolve("n" + number)).open(), port);
    System.out.println("n" + number + " listens at 127.0.0.1:" + port);
  }
}
