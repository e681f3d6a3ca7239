package io.bowline.raft.examples.shards;

import io.bowline.raft.RaftException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs one host until it is stopped. */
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

  @Option(
      names = "--founders",
      required = true,
      split = ",",
      description = "ID=HOST:PORT of each initial host. Use the same list on every host.")
  Map<String, String> founders = new TreeMap<>();

  @Option(
      names = "--resume",
      description =
          "Fail unless --data holds the data of an earlier start. Use on every start "
              + "after the first.")
  boolean resume;

  private ShardsMain() {}

  /** Starts the host. Run with {@code --help} for the arguments. */
  public static void main(String[] args) {
    System.exit(new CommandLine(new ShardsMain()).execute(args));
  }

  @Override
  public Integer call() throws RaftException, IOException, InterruptedException {
    try (ShardServer server = new ShardServer(id, address, data, resume);
        Shards shards = new Shards(List.copyOf(founders.values()));
        ShardAdmin operator =
            new ShardAdmin(
                shards,
                server.open(founders, count -> System.out.println(count + " groups are open")))) {
      Runtime.getRuntime().addShutdownHook(new Thread(server::close, "stop"));
      if (founders.containsKey(id)) {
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
