package io.bowline.raft.benchmarks.peers;

import io.bowline.raft.benchmarks.peers.adapter.Adapter;
import io.bowline.raft.benchmarks.peers.adapter.BowlineServer;
import io.bowline.raft.benchmarks.peers.adapter.Certificates;
import io.bowline.raft.benchmarks.peers.adapter.Client;
import io.bowline.raft.benchmarks.peers.adapter.CounterServer;
import io.bowline.raft.benchmarks.peers.adapter.Endpoints;
import io.bowline.raft.benchmarks.peers.adapter.StallingDisk;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/// A server or client process: `SYSTEM PORTS KEYS ETCD CERTIFICATES`, followed by `NUMBER
/// DIRECTORY` for a server. It answers the commands of a [Deployment], and exits when its input
/// closes.
final class ChildMain {
  private ChildMain() {}

  public static void main(String[] args) throws Exception {
    // A system's threads would otherwise keep a failed process alive.
    Thread.currentThread()
        .setUncaughtExceptionHandler((_, failure) -> {
          LoggerFactory.getLogger(ChildMain.class).error("the process failed", failure);
          System.out.println("error=1"); // Ends the parent's wait for an answer.
          System.exit(1);
        });
    Endpoints endpoints = Endpoints.parse(args[1]);
    Certificates certificates = new Certificates(Path.of(args[4]));
    Adapter adapter =
        Peer.valueOf(args[0]).adapter(Integer.parseInt(args[2]), args[3], certificates);
    if (args.length > 5) {
      AutoCloseable server =
          adapter.startServer(Integer.parseInt(args[5]), Path.of(args[6]), endpoints);
      closeAtExit(server);
      serve(
          adapter,
          server instanceof CounterServer counter
              ? handler(counter, new Connections(adapter, endpoints))
              : command -> restoreLeader(server, command));
    } else {
      Client client = adapter.connect(endpoints);
      closeAtExit(client);
      serve(adapter, new LoadDriver(client, new Connections(adapter, endpoints))::handle);
    }
    System.exit(0);
  }

  private static Function<Report, String> handler(CounterServer server, Connections connections) {
    LoadDriver threads = new LoadDriver(server.localClient(), connections);
    return command ->
        command.text("do").equals("run")
            ? threads.handle(command)
            : "leads=%s appends=%s entries=%s"
                .formatted(
                    server.leads().getAsBoolean(),
                    server.appends().appends,
                    server.appends().entries);
  }

  private static String restoreLeader(AutoCloseable server, Report command) {
    if (server instanceof BowlineServer store && command.text("do").equals("restoreLeader")) {
      store.restoreLeader();
    }
    return "ready=1";
  }

  private static void serve(Adapter adapter, Function<Report, String> handler) throws IOException {
    ParentLink.serve(line -> {
      Report command = Report.parse(line);
      if (command.text("do").equals("rest")) {
        adapter.setResting(command.number("resting") == 1);
        return "ready=1";
      }
      if (command.text("do").equals("stall")) {
        StallingDisk.setEnabled(command.flag("enabled"));
        return "ready=1";
      }
      return handler.apply(command);
    });
  }

  private static void closeAtExit(AutoCloseable resource) {
    Runnable close =
        () -> {
          try {
            resource.close();
          } catch (Exception e) {
            throw new IllegalStateException("cannot shut down", e);
          }
        };
    Runtime.getRuntime().addShutdownHook(new Thread(close, "stop"));
  }
}
