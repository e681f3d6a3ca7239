package io.bowline.raft.examples.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Filter;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.util.regex.Pattern;

/**
 * Rejects requests that a web page makes through a browser on this machine.
 *
 * <p>Listening on loopback does not stop them. Browsers add an Origin header to every write, and
 * this service has no pages, so every origin is foreign. A page can also resolve its own host name
 * to loopback (DNS rebinding), which the Host header reveals.
 */
final class CrossSiteFilter extends Filter {
  private static final Pattern LOOPBACK_HOST =
      Pattern.compile("(localhost|127\\.0\\.0\\.1|\\[::1])(:\\d+)?", Pattern.CASE_INSENSITIVE);

  @Override
  public void doFilter(HttpExchange exchange, Chain chain) throws IOException {
    String host = exchange.getRequestHeaders().getFirst("Host");
    if ((host == null || LOOPBACK_HOST.matcher(host).matches())
        && !exchange.getRequestHeaders().containsKey("Origin")) {
      chain.doFilter(exchange);
      return;
    }
    try (exchange) {
      byte[] body =
          "cross-site request: use the host localhost and no Origin header\n".getBytes(UTF_8);
      exchange.sendResponseHeaders(403, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public String description() {
    return "Rejects cross-site requests";
  }
}
