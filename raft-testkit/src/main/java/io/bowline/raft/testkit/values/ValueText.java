package io.bowline.raft.testkit.values;

import static java.util.stream.Collectors.joining;

import io.bowline.raft.logging.ControlCharacters;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Prints a user's values in failures, within a limit and without control characters. */
public final class ValueText {
  private static final int MAX_VALUE_CHARS = 500;
  private static final int MAX_MESSAGE_CHARS = 8_000;

  /** The number of characters shown on each side of a difference. */
  private static final int CONTEXT_CHARS = 40;

  /** Marks the text of an array, or of a class without {@code toString}. */
  private static final Pattern IDENTITY_HASH = Pattern.compile("@[0-9a-f]{1,8}(?![\\w.@-])");

  private ValueText() {}

  /** Returns the value as one line of limited length. */
  public static String printable(@Nullable Object value) {
    String text = whole(value);
    return text.length() <= MAX_VALUE_CHARS
        ? ControlCharacters.escape(text)
        : ControlCharacters.escape(text.substring(0, MAX_VALUE_CHARS))
            + ("... (" + text.length() + " characters)");
  }

  /** Limits a message of several lines. Its end stays, because that often gives the remedy. */
  public static String printableMessage(String text) {
    int half = MAX_MESSAGE_CHARS / 2;
    String kept =
        text.length() <= MAX_MESSAGE_CHARS
            ? text
            : text.substring(0, half) + " [...] " + text.substring(text.length() - half);
    return kept.lines().map(ControlCharacters::escape).collect(joining("\n"));
  }

  /**
   * Returns a clause that shows where two values differ, or "" if their printable texts show it.
   */
  public static String difference(@Nullable Object first, @Nullable Object second) {
    String a = whole(first);
    String b = whole(second);
    int at = Arrays.mismatch(a.toCharArray(), b.toCharArray());
    return at < MAX_VALUE_CHARS - CONTEXT_CHARS
            || Math.max(a.length(), b.length()) <= MAX_VALUE_CHARS
        ? ""
        : "; they differ at character " + at + ": " + around(a, at) + " against " + around(b, at);
  }

  private static String around(String text, int at) {
    int end = Math.min(text.length(), at + CONTEXT_CHARS);
    return "'..." + printable(text.substring(at - CONTEXT_CHARS, end)) + "'";
  }

  private static String whole(@Nullable Object value) {
    String text = String.valueOf(value);
    try {
      return IDENTITY_HASH.matcher(text).find() ? String.valueOf(Fields.forToString(value)) : text;
    } catch (StackOverflowError cycle) {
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
