package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/// Validates cluster, group and node IDs: 1 to 63 characters from `[A-Za-z0-9._-]`, other than "."
/// and "..".
final class IdValidator {
  private static final int MAX_LENGTH = 63;

  private IdValidator() {}

  static String require(String what, @Nullable String value) {
    if (value == null) {
      throw new IllegalArgumentException(what + " is null: give it a name");
    }
    if (value.equals(".") || value.equals("..")) {
      throw new IllegalArgumentException(
          what + " '" + value + "' cannot be used as a directory name: choose another one");
    }
    if (value.isEmpty() || value.length() > MAX_LENGTH) {
      throw refused(what, value);
    }
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      boolean letterOrDigit =
          (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
      if (!letterOrDigit && c != '.' && c != '_' && c != '-') {
        throw refused(what, value);
      }
    }
    return value;
  }

  private static IllegalArgumentException refused(String what, String value) {
    return new IllegalArgumentException(
        what + " '" + value + "' must be 1 to 63 characters from [A-Za-z0-9._-]");
  }
}
