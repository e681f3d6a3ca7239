package io.bowline.raft.cli.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.AdminEvent;
import io.bowline.raft.grpc.proto.HostView;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// A read-only HTTP server for the live cluster view and its JSON data. It listens on loopback and
/// accepts only GET.
public final class LiveView implements AutoCloseable {
  private static final int MAX_EVENTS = 500;
  private static final JsonFormat.Printer JSON =
      JsonFormat.printer().alwaysPrintFieldsWithNoPresence();
  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "/index.html",
          "text/html",
          "/view.css",
          "text/css",
          "/view.js",
          "text/javascript",
          "/state.json",
          "application/json");

  /// Accepted Host headers. This blocks DNS rebinding, where another site resolves its name to this
  /// machine.
  private static final Pattern LOOPBACK_HOST =
      Pattern.compile("(localhost|127\\.0\\.0\\.1|\\[::1])(:\\d+)?");

  private final Deque<AdminEvent> events = new ArrayDeque<>();
  private final HttpServer server;
  private final Follower follower;

  /// Starts the server.
  ///
  /// @param group the group ID, or empty for all groups
  /// @param surveys called every second to fetch the nodes' status
  /// @param port the HTTP port, or 0 to pick a free one
  public LiveView(GrpcAdmin admin, String group, Supplier<Survey> surveys, int port)
      throws IOException {
    this.server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    this.follower = new Follower(admin, group, surveys, this::recordEvent);
    server.createContext("/", this::handleRequest);
    server.start();
  }

  /// Returns the URL of the page.
  public URI uri() {
    return URI.create("http://localhost:" + server.getAddress().getPort() + "/");
  }

  /// Converts the status collected from all nodes to JSON. Each element of `nodes` has an
  /// `address`, and either a `host` with the status or a `failure` with the error.
  public static JsonObject json(Survey survey) {
    JsonArray nodes = new JsonArray();
    for (Survey.Answer answer : survey.answers()) {
      JsonObject node = new JsonObject();
      node.addProperty("address", answer.address());
      HostView host = answer.host();
      if (host == null) {
        node.addProperty("failure", answer.failure());
      } else {
        node.add("host", json(host));
      }
      nodes.add(node);
    }
    JsonObject all = new JsonObject();
    all.add("nodes", nodes);
    return all;
  }

  /// Converts a message with the proto3 JSON mapping, including default values. 64-bit integers
  /// become strings.
  public static JsonElement json(MessageOrBuilder message) {
    try {
      return JsonParser.parseString(JSON.print(message));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("cannot convert the message to JSON", e);
    }
  }

  private synchronized void recordEvent(AdminEvent event) {
    events.addFirst(event);
    if (events.size() > MAX_EVENTS) {
      events.removeLast();
    }
  }

  private synchronized byte[] state() {
    JsonObject state = json(follower.latestSurvey());
    JsonArray newestFirst = new JsonArray();
    events.forEach(event -> newestFirst.add(json(event)));
    state.add("events", newestFirst);
    return state.toString().getBytes(UTF_8);
  }

  private void handleRequest(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path =
          exchange.getRequestURI().getPath().equals("/")
              ? "/index.html"
              : exchange.getRequestURI().getPath();
      if (!LOOPBACK_HOST
          .matcher(String.valueOf(exchange.getRequestHeaders().getFirst("Host")))
          .matches()) {
        exchange.sendResponseHeaders(403, -1);
      } else if (!exchange.getRequestMethod().equals("GET")) {
        exchange.getResponseHeaders().set("Allow", "GET");
        exchange.sendResponseHeaders(405, -1);
      } else if (!CONTENT_TYPES.containsKey(path)) {
        exchange.sendResponseHeaders(404, -1);
      } else {
        byte[] body = path.equals("/state.json") ? state() : resource(path.substring(1));
        exchange
            .getResponseHeaders()
            .set("Content-Type", CONTENT_TYPES.get(path) + "; charset=utf-8");
        exchange
            .getResponseHeaders()
            .set(
                "Content-Security-Policy",
                "default-src 'self'; img-src data:; frame-ancestors 'none'");
        exchange.getResponseHeaders().set("Cache-Control", "no-store");
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
      }
    }
  }

  private static byte[] resource(String name) throws IOException {
    try (InputStream in = Objects.requireNonNull(LiveView.class.getResourceAsStream(name))) {
      return in.readAllBytes();
    }
  }

  @Override
  public void close() {
    server.stop(0);
    follower.close();
  }
}
