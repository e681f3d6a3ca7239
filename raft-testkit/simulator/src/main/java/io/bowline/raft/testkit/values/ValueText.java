package io.bowline.raft.testkit.values;

import static java.util.stream.Collectors.joining;

import io.bowline.raft.logging.ControlCharacters;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Prints a user's values in failures, within a limit and without control characters.
public final class ValueText {
  private static final int MAX_VALUE_CHARS = 500;
  private static final int MAX_MESSAGE_CHARS = 8_000;

  /// The number of characters shown on each side of a difference.
  private static final int CONTEXT_CHARS = 40;

  /// The difference between two shorter values is easy to see.
  private static final int SHORT_VALUE_CHARS = 2 * CONTEXT_CHARS;

  /// Matches a field's name, as in `total=`, or a bracket or comma.
  private static final Pattern STRUCTURE = Pattern.compile("\\b(\\w{1,40})=|[\\[\\](){},]");

  /// Marks the text of an array, or of a class without `toString`.
  private static final Pattern IDENTITY_HASH = Pattern.compile("@[0-9a-f]{1,8}(?![\\w.@-])");

  private ValueText() {}

  /// Returns the value as one line of limited length.
  public static String printable(@Nullable Object value) {
    String text = whole(value);
    return text.length() <= MAX_VALUE_CHARS
        ? ControlCharacters.escape(text)
        : ControlCharacters.escape(text.substring(0, MAX_VALUE_CHARS))
            + ("... (" + text.length() + " characters)");
  }

  /// Limits a message of several lines. Its end stays, because that often gives the remedy.
  public static String printableMessage(String text) {
    int half = MAX_MESSAGE_CHARS / 2;
    String kept =
        text.length() <= MAX_MESSAGE_CHARS
            ? text
            : text.substring(0, half) + " [...] " + text.substring(text.length() - half);
    return kept.lines().map(ControlCharacters::escape).collect(joining("\n"));
  }

  /// Returns a clause that shows where two long values first differ, and otherwise "".
  public static String difference(@Nullable Object first, @Nullable Object second) {
    String a = whole(first);
    String b = whole(second);
    int at = Arrays.mismatch(a.toCharArray(), b.toCharArray());
    if (at < 0 || Math.max(a.length(), b.length()) <= SHORT_VALUE_CHARS) {
      return "";
    }
    String field = fieldAt(a, at);
    if (field.isEmpty() && at < CONTEXT_CHARS) {
      return ""; // The starts of their texts show it.
    }
    return "; they first differ "
        + (field.isEmpty() ? "at character " + at : "in " + printable(field))
        + (": " + around(a, at) + " against " + around(b, at));
  }

  /// Returns the path of the field that contains a position, such as `lines.cents`. It reads the
  /// text and not the value, because a user's `toString` may hide a secret.
  private static String fieldAt(String text, int at) {
    List<String> path = new ArrayList<>(List.of(""));
    Matcher token = STRUCTURE.matcher(text).region(0, at);
    while (token.find()) {
      if ("[({".contains(token.group())) {
        path.add("");
      } else if ("])}".contains(token.group()) && path.size() > 1) {
        path.removeLast();
      } else {
        path.set(path.size() - 1, Objects.requireNonNullElse(token.group(1), ""));
      }
    }
    return path.stream().filter(name -> !name.isEmpty()).collect(joining("."));
  }

  private static String around(String text, int at) {
    int start = Math.max(0, at - CONTEXT_CHARS);
    int end = Math.min(text.length(), at + CONTEXT_CHARS);
    return (start == 0 ? "'" : "'...") + printable(text.substring(start, end)) + "'";
  }

  private static String whole(@Nullable Object value) {
    String text = String.valueOf(value);
    try {
      return IDENTITY_HASH.matcher(text).find() ? String.valueOf(Fields.forToString(value)) : text;
    } catch (StackOverflowError _) {
      // The value contains a cycle.
      return text;
    }
  }

  static String quote(byte[] bytes) {
    StringBuilder quoted = new StringBuilder("bytes '");
    for (byte next : bytes) {
      boolean isPlain = next >= ' ' && next <= '~' && next != '\\';
      quoted.append(isPlain ? (char) next : "\\x" + HexFormat.of().toHexDigits(next));
    }
    return quoted + "'";
  }
}
