package io.bowline.raft.examples.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// The service's HTTP API, on loopback and without authentication (docs/cookbook/sharding.md).
///
/// ```
/// Request                      Body        Effect
/// GET, PUT, DELETE /keys/KEY   The value   Reads, writes or deletes a key.
/// POST /keys/KEY               A number    Adds it to the value.
/// PUT /hosts/ID                An address  Adds the host as a learner of the map's group.
/// PUT /shards/ID               Hosts       Creates a shard on them, or where autopilot chooses.
/// POST /shards/ID              Two hosts   Moves a replica from the first to the second.
/// DELETE /shards/ID                        Destroys a shard that has no slots.
/// PUT /slots/N                 A shard     Moves the slot to it.
/// POST /slots                              Spreads the slots evenly.
/// GET /map, GET /metrics                   Returns the map as JSON, or Prometheus metrics.
/// ```
///
/// A request with an `Origin` header or a non-loopback `Host` header gets 403.
final class HttpApi implements AutoCloseable {
  private static final int THREADS = 8;
  private static final int MAX_BODY_BYTES = 256 << 10;

  private final ShardServer server;
  private final Shards shards;
  private final ShardAdmin operator;
  private final ThreadLocal<Shards.Writer> writers;
  private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
  private final HttpServer http;

  /// Starts the server. Port 0 selects a free port.
  HttpApi(ShardServer server, Shards shards, ShardAdmin operator, int port) throws IOException {
    this.server = server;
    this.shards = shards;
    this.operator = operator;
    this.writers = ThreadLocal.withInitial(shards::writer);
    this.http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    http.setExecutor(threads);
    http.createContext("/", this::serve).getFilters().add(new CrossSiteFilter());
    http.start();
  }

  int port() {
    return http.getAddress().getPort();
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      int status = 200;
      String answer;
      try {
        answer =
            route(
                exchange.getRequestMethod(),
                exchange.getRequestURI().getPath().split("/", 3),
                body(exchange));
      } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
        status = 400;
        answer = String.valueOf(e.getMessage());
      } catch (IOException | InterruptedException e) {
        status = 503;
        answer = e.getMessage() + "; the request may have taken effect";
      }
      byte[] bytes = (answer + "\n").getBytes(UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
      exchange.sendResponseHeaders(status, bytes.length);
      exchange.getResponseBody().write(bytes);
    }
  }

  private static String body(HttpExchange exchange) throws IOException {
    byte[] body = exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
    if (body.length > MAX_BODY_BYTES) {
      throw new IllegalArgumentException("the request body exceeds " + MAX_BODY_BYTES + " bytes");
    }
    return new String(body, UTF_8);
  }

  private String route(String method, String[] path, String body)
      throws IOException, InterruptedException {
    String name = path.length > 2 ? path[2] : "";
    return switch (method + " " + path[1]) {
      case "GET keys" -> shards.get(name);
      case "POST keys" -> String.valueOf(writers.get().add(name, Long.parseLong(body.strip())));
      case "GET map" -> JsonCodecs.GSON.toJson(shards.refreshMap());
      case "GET metrics" -> server.metrics.scrape().strip();
      case "POST slots" -> new SlotMover(shards).rebalance() + " moved";
      default -> {
        change(method + " " + path[1], name, body);
        yield "done";
      }
    };
  }

  private void change(String endpoint, String name, String body)
      throws IOException, InterruptedException {
    List<String> words = List.of(body.strip().split(" +", -1));
    switch (endpoint) {
      case "PUT keys" -> writers.get().put(name, body);
      case "DELETE keys" -> writers.get().remove(name);
      case "PUT hosts" -> operator.addHost(name, words.get(0));
      case "PUT shards" -> operator.createShard(name, words);
      case "POST shards" -> operator.moveReplica(name, words.get(0), words.get(1));
      case "DELETE shards" -> operator.destroyShard(name);
      case "PUT slots" -> new SlotMover(shards).move(Integer.parseInt(name), words.get(0));
      default ->
          throw new IllegalArgumentException(
              "unknown endpoint " + endpoint + ": see docs/cookbook/sharding.md");
    }
  }

  @Override
  public void close() {
    http.stop(0);
    threads.shutdownNow();
  }
}
