package io.bowline.raft.examples.visits;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// [BootService] without Spring or its health and metrics endpoints: `NUMBER HTTP_PORT
/// [bootstrap]`. Both variants can be members of the same group.
final class PlainService implements AutoCloseable {
  private static final GroupId GROUP = GroupId.of("main");

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final RaftHost host;
  private final RaftClient<String, Long> client;
  private final HttpServer http;

  PlainService(Membership members, Member self, Path directory, int port, boolean bootstrap)
      throws RaftException, IOException {
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("visits"))
            .node(self.id())
            .transport(GrpcTransport.builder().plaintext().listen(self.address()).build())
            .open();
    GroupBuilder<String, Long> group = host.group(GROUP, new Visits());
    group.commands(Codec.utf8()).replies(Codec.int64()).directory(directory);
    RaftNode<String, Long> node = bootstrap ? group.bootstrap(members) : group.resume(members);
    client = node.clientBuilder().readFrom(self.address()).open();
    http = HttpServer.create(new InetSocketAddress(port), 0);
    http.createContext("/visits/", this::answer);
    http.setExecutor(threads);
    http.start();
  }

  private void answer(HttpExchange exchange) throws IOException {
    if (exchange.getRequestHeaders().containsKey("Origin")) {
      respond(exchange, 403, "requests from web pages are not allowed");
      return;
    }
    String guest = exchange.getRequestURI().getPath().substring("/visits/".length());
    boolean writes = exchange.getRequestMethod().equals("POST");
    try {
      Outcome<Long> outcome =
          writes ? client.submitAndWait(guest) : client.queryAndWait(guest, ReadMode.anyMember());
      int status = outcome.fold(_ -> 200, _ -> 503, _ -> 504);
      respond(exchange, status, status == 200 ? outcome.orElseThrow() : outcome);
    } catch (InterruptedException _) {
      exchange.close();
      Thread.currentThread().interrupt();
    }
  }

  private static void respond(HttpExchange exchange, int status, Object text) throws IOException {
    try (exchange) {
      byte[] body = (text + "\n").getBytes(UTF_8);
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  /// Gives running requests one second to finish, then closes the host, which transfers leadership.
  @Override
  public void close() {
    http.stop(1);
    threads.shutdown();
    client.close();
    host.close();
  }

  public static void main(String[] args) throws RaftException, IOException {
    Membership all = Membership.parse("n1=127.0.0.1:7301, n2=127.0.0.1:7302, n3=127.0.0.1:7303");
    Member self = all.members().get(Integer.parseInt(args[0]) - 1);
    Path directory = Path.of("target", "visits", self.id().value());
    PlainService service =
        new PlainService(
            all, self, directory, Integer.parseInt(args[1]), List.of(args).contains("bootstrap"));
    Runtime.getRuntime().addShutdownHook(new Thread(service::close));
  }
}
