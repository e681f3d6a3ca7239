package io.bowline.raft.grpc.internal.net;

import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import io.bowline.raft.model.internal.Problems;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/// A parsed `host:port` address, such as `10.0.0.7:4000` or `[::1]:4000`.
public record HostPort(String host, int port) {
  /// Parses an address. Throws an IllegalArgumentException that names the field and value if it is
  /// malformed.
  public static HostPort parse(String field, String text) {
    try {
      HostAndPort parsed = HostAndPort.fromString(text);
      if (parsed.getHost().isEmpty() || !parsed.hasPort()) {
        throw new IllegalArgumentException("host or port is missing");
      }
      return new HostPort(parsed.getHost(), parsed.getPort());
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          field
              + " '"
              + text
              + "' is not host:port with a port from 0 to 65535, such as 10.0.0.7:4000 or"
              + " [::1]:4000",
          e);
    }
  }

  /// Parses an optional setting. Returns null if it is unset or malformed, and adds any error to
  /// `problems`.
  public static @Nullable HostPort parse(String field, @Nullable String text, Problems problems) {
    try {
      return text == null ? null : parse(field, text);
    } catch (IllegalArgumentException e) {
      problems.unless(false, "%s", e.getMessage());
      return null;
    }
  }

  /// Resolves the host to a socket address. May block on DNS.
  public InetSocketAddress resolve() throws UnknownHostException {
    return new InetSocketAddress(InetAddress.getByName(host), port);
  }

  /// Returns whether this is a wildcard such as `0.0.0.0`, which cannot be advertised.
  public boolean isWildcard() {
    return InetAddresses.isInetAddress(host) && InetAddresses.forString(host).isAnyLocalAddress();
  }

  public HostPort withPort(int other) {
    return new HostPort(host, other);
  }

  @Override
  public String toString() {
    return HostAndPort.fromParts(host, port).toString();
  }
}
