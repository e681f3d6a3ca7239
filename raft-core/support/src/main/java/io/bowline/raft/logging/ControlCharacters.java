package io.bowline.raft.logging;

import java.util.HexFormat;

/// Escapes the characters that let untrusted text forge a log line or control a terminal.
public final class ControlCharacters {
  private ControlCharacters() {}

  /// Returns the text as one line, with control characters, Unicode line separators and
  /// bidirectional overrides replaced by their JSON escape sequences.
  ///
  /// Backslashes are not escaped. Escaping twice is therefore harmless, and compact JSON keeps its
  /// value. The result is for display only and cannot be decoded.
  public static String escape(String text) {
    if (!occurIn(text)) {
      return text;
    }
    StringBuilder escaped = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (isControl(c)) {
        escaped.append(escapeSequence(c));
      } else {
        escaped.append(c);
      }
    }
    return escaped.toString();
  }

  static boolean occurIn(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (isControl(text.charAt(i))) {
        return true;
      }
    }
    return false;
  }

  private static boolean isControl(int c) {
    return Character.isISOControl(c)
        || (c >= 0x2028 && c <= 0x202E) // line separators, bidirectional embeddings and overrides
        || (c >= 0x2066 && c <= 0x2069); // bidirectional isolates
  }

  private static String escapeSequence(char c) {
    return switch (c) {
      case '\n' -> "\\n";
      case '\r' -> "\\r";
      case '\t' -> "\\t";
      default -> "\\u" + HexFormat.of().toHexDigits(c);
    };
  }
}
