package io.bowline.raft.host.config;

import org.jspecify.annotations.Nullable;

/// Checks that a member address has the form `host:port`, with an IPv6 address in brackets. The
/// transport may restrict hosts and ports further.
public final class AddressParser {
  private static final int MAX_PORT = 65_535;

  /// Allows for a port and a host name of up to 253 characters (RFC 1035).
  private static final int MAX_LENGTH = 300;

  private AddressParser() {}

  /// Returns whether the host stands for all interfaces, as 0.0.0.0 and [::] do.
  public static boolean isWildcard(String address) {
    return address.matches("(?i)([0.]+|\\*|\\[(::ffff)?[0:.]+]):[^:]+");
  }

  /// Returns the reason why the address is invalid, or null if it is valid.
  public static @Nullable String problem(String address) {
    int colon = address.lastIndexOf(':');
    if (colon <= 0 || colon == address.length() - 1) {
      return "has no port. Use host:port";
    }
    if (address.length() > MAX_LENGTH) {
      return "is longer than " + MAX_LENGTH + " characters";
    }
    String host = address.substring(0, colon);
    String port = address.substring(colon + 1);
    if (address.contains("/") || address.chars().anyMatch(Character::isWhitespace)) {
      return "must be host:port, not a URL, and must not contain spaces";
    }
    boolean bracketed = host.startsWith("[") && host.endsWith("]") && host.length() > 2;
    if (!bracketed && (host.contains(":") || host.contains("[") || host.contains("]"))) {
      return "is ambiguous. Put an IPv6 address in brackets, as in [::1]:4000";
    }
    boolean number = port.chars().allMatch(c -> c >= '0' && c <= '9');
    if (number && (port.length() > 5 || Integer.parseInt(port) > MAX_PORT)) {
      return "has a port above " + MAX_PORT;
    }
    if (number && Integer.parseInt(port) == 0) {
      return "has port 0, which other nodes cannot connect to. Use a fixed port";
    }
    return null;
  }
}
