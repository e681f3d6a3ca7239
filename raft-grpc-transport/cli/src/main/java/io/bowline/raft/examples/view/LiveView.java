package io.bowline.raft.examples.view;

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

/** Serves the page and its JSON on loopback. It answers GET alone, and changes nothing. */
public final class LiveView implements AutoCloseable {
  private static final int MOST_EVENTS = 500;
  private static final JsonFormat.Printer JSON =
      JsonFormat.printer().alwaysPrintFieldsWithNoPresence();
  private static final Map<String, String> TYPES =
      Map.of(
          "/index.html",
          "text/html",
          "/view.css",
          "text/css",
          "/view.js",
          "text/javascript",
          "/state.json",
          "application/json");

  /**
   * A page of another site may have its name resolved to this machine; its requests then name that
   * site.
   */
  private static final Pattern OWN_HOST =
      Pattern.compile("(localhost|127\\.0\\.0\\.1|\\[::1])(:\\d+)?");

  private final Deque<AdminEvent> events = new ArrayDeque<>();
  private final HttpServer server;
  private final Follower follower;

  /**
   * Begins to serve.
   *
   * @param group empty for all
   * @param surveys asked each second
   * @param port 0 for any
   */
  public LiveView(GrpcAdmin admin, String group, Supplier<Survey> surveys, int port)
      throws IOException {
    this.server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    this.follower = new Follower(admin, group, surveys, this::keep);
    server.createContext("/", this::answer);
    server.start();
  }

  /** Of the page. */
  public URI uri() {
    return URI.create("http://localhost:" + server.getAddress().getPort() + "/");
  }

  /**
   * An object whose {@code nodes} each have an {@code address}, and a {@code host} or a {@code
   * failure}.
   */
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

  /** By the mapping of proto3, with all fields: numbers of 64 bits are strings. */
  public static JsonElement json(MessageOrBuilder message) {
    try {
      return JsonParser.parseString(JSON.print(message));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("admin.proto has no type that is unknown", e);
    }
  }

  private synchronized void keep(AdminEvent event) {
    events.addFirst(event);
    if (events.size() > MOST_EVENTS) {
      events.removeLast();
    }
  }

  private synchronized byte[] state() {
    JsonObject state = json(follower.newest());
    JsonArray newestFirst = new JsonArray();
    events.forEach(event -> newestFirst.add(json(event)));
    state.add("events", newestFirst);
    return state.toString().getBytes(UTF_8);
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path =
          exchange.getRequestURI().getPath().equals("/")
              ? "/index.html"
              : exchange.getRequestURI().getPath();
      if (!OWN_HOST
          .matcher(String.valueOf(exchange.getRequestHeaders().getFirst("Host")))
          .matches()) {
        exchange.sendResponseHeaders(403, -1);
      } else if (!exchange.getRequestMethod().equals("GET")) {
        exchange.getResponseHeaders().set("Allow", "GET");
        exchange.sendResponseHeaders(405, -1);
      } else if (!TYPES.containsKey(path)) {
        exchange.sendResponseHeaders(404, -1);
      } else {
        byte[] body = path.equals("/state.json") ? state() : resource(path.substring(1));
        exchange.getResponseHeaders().set("Content-Type", TYPES.get(path) + "; charset=utf-8");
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
