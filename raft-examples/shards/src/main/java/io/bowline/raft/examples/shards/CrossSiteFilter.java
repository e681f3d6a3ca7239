package io.bowline.raft.examples.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Filter;
import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.util.regex.Pattern;

/// Rejects requests that a web page makes through a browser on this machine.
///
/// Listening only on loopback does not stop such requests. Browsers add an Origin header to every
/// write, and this service serves no pages of its own, so any request with that header comes from
/// another site. A site can also make its own host name resolve to loopback (DNS rebinding), so the
/// Host header is checked too.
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
