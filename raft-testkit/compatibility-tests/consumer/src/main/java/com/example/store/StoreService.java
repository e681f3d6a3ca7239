package com.example.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/// Runs one member: `first|again NUMBER HTTP_PORT ADDRESS...`. `PUT /KEY` writes, `GET /KEY` reads.
final class StoreService {
  private static final GroupId GROUP = GroupId.of("store");

  private StoreService() {}

  public static void main(String[] args) throws IOException, RaftException {
    int number = Integer.parseInt(args[1]);
    List<String> addresses = List.of(args).subList(3, args.length);
    RaftHost host = host(number, addresses.get(number - 1)).open();
    GroupBuilder<String, String> group = group(host, Path.of("data"));
    var node = args[0].equals("first") ? group.bootstrap(members(addresses)) : group.resume();
    RaftClient<String, String> client = node.openClient();
    HttpServer http =
        HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[2])), 0);
    http.createContext("/", exchange -> serve(client, exchange));
    http.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    http.start();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> {
              http.stop(1);
              client.close();
              host.close();
            }));
  }

  static RaftHost.Builder host(int number, String address) {
    return RaftHost.builder()
        .cluster(ClusterId.of("example"))
        .node(NodeId.of("n" + number))
        .transport(GrpcTransport.builder().plaintext().listen(address).build());
  }

  static GroupBuilder<String, String> group(RaftHost host, Path data) {
    return host.group(GROUP, new Store())
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .directory(data.resolve(host.node().value()));
  }

  static Membership members(List<String> addresses) {
    return Membership.of(
        IntStream.range(0, addresses.size())
            .mapToObj(i -> Member.voter(NodeId.of("n" + (i + 1)), addresses.get(i)))
            .toArray(Member[]::new));
  }

  private static void serve(RaftClient<String, String> client, HttpExchange exchange)
      throws IOException {
    try (exchange) {
      if (exchange.getRequestHeaders().containsKey("Origin")) {
        respond(exchange, 403, "requests from web pages are not allowed");
        return;
      }
      String key = exchange.getRequestURI().getPath().substring(1);
      String value = new String(exchange.getRequestBody().readNBytes(64 << 10), UTF_8);
      Outcome<String> outcome =
          exchange.getRequestMethod().equals("PUT")
              ? client.submitAndWait(key + "=" + value)
              : client.queryAndWait(key);
      int status = outcome.fold(_ -> 200, _ -> 503, _ -> 504);
      respond(exchange, status, outcome.orElse(outcome.toString()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static void respond(HttpExchange exchange, int status, String text) throws IOException {
    byte[] body = (text + "\n").getBytes(UTF_8);
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }
}
