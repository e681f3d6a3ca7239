package io.bowline.raft;

import org.jspecify.annotations.Nullable;

/**
 * The address at which a member listens, as text: {@code host:port}, an IPv6 address in brackets.
 * The transport decides which hosts and ports it accepts beyond this form.
 */
final class AddressParser {
  private static final int MOST_PORT = 65_535;

  /** A name has at most 253 characters (RFC 1035). */
  private static final int MOST_CHARACTERS = 300;

  private AddressParser() {}

  /** Why that is no address; {@code null} if it is one. */
  static @Nullable String problem(String address) {
    int colon = address.lastIndexOf(':');
    if (colon <= 0 || colon == address.length() - 1) {
      return "names no port: write host:port";
    }
    if (address.length() > MOST_CHARACTERS) {
      return "has over " + MOST_CHARACTERS + " characters";
    }
    String host = address.substring(0, colon);
    String port = address.substring(colon + 1);
    if (address.contains("/") || address.chars().anyMatch(Character::isWhitespace)) {
      return "is no host:port: a URL or a space in it is refused";
    }
    boolean bracketed = host.startsWith("[") && host.endsWith("]") && host.length() > 2;
    if (!bracketed && (host.contains(":") || host.contains("[") || host.contains("]"))) {
      return "is not clear: write an IPv6 address in brackets, [::1]:4000";
    }
    boolean number = port.chars().allMatch(c -> c >= '0' && c <= '9');
    if (number && (port.length() > 5 || Integer.parseInt(port) > MOST_PORT)) {
      return "has a port over " + MOST_PORT;
    }
    if (number && Integer.parseInt(port) == 0) {
      return "has port 0: others cannot know which one was meant";
    }
    return null;
  }
}
