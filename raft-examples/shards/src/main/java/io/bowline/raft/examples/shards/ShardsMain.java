package io.bowline.raft.examples.shards;

import io.bowline.raft.RaftException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Runs one host until it is stopped.
@Command(
    name = "shards",
    mixinStandardHelpOptions = true,
    description = "One host of a sharded key-value service, without TLS.")
public final class ShardsMain implements Callable<Integer> {
  @Option(names = "--id", required = true, description = "ID of this host.")
  String id = "";

  @Option(
      names = "--listen",
      required = true,
      description = "HOST:PORT for peers and gRPC clients.")
  String address = "";

  @Option(names = "--http", required = true, description = "HTTP port, bound to loopback.")
  int port;

  @Option(names = "--data", required = true, description = "Data directory of this host.")
  Path data = Path.of("");

  @Option(names = "--hosts", description = "File that lists the hosts for autopilot.")
  @Nullable Path hosts;

  @Option(
      names = "--founders",
      split = ",",
      description = "Without --hosts: ID=HOST:PORT of each initial host, the same on all.")
  Map<String, String> founders = new TreeMap<>();

  @Option(
      names = "--resume",
      description = "Fail unless --data has data. With --founders, use it after the first start.")
  boolean resume;

  private ShardsMain() {}

  /// Starts the host. Run with `--help` for the arguments.
  public static void main(String[] args) {
    System.exit(new CommandLine(new ShardsMain()).execute(args));
  }

  @Override
  public Integer call() throws RaftException, IOException, InterruptedException {
    if (founders.isEmpty() == (hosts == null)) {
      System.err.println("give either --hosts or --founders");
      return CommandLine.ExitCode.USAGE;
    }
    try (ShardServer server = new ShardServer(id, address, data, resume, hosts);
        Shards shards =
            new Shards(hosts == null ? List.copyOf(founders.values()) : List.of(address));
        ShardAdmin operator = new ShardAdmin(shards, server)) {
      var map = server.open(founders, count -> System.out.println(count + " groups are open"));
      Runtime.getRuntime().addShutdownHook(new Thread(server::close, "stop"));
      while (hosts != null && map.status().join().leader() == null) {
        Thread.sleep(100); // until the bootstrap command, or until autopilot has added this host
      }
      if (hosts != null || founders.containsKey(id)) {
        operator.announce(id, address);
      }
      try (HttpApi http = new HttpApi(server, shards, operator, port)) {
        System.out.println(id + " serves at http://127.0.0.1:" + http.port());
        new CountDownLatch(1).await();
      }
    }
    return 0;
  }
}
