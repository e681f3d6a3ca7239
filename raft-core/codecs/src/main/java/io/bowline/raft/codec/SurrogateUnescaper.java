package io.bowline.raft.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.CharBuffer;
import java.util.HexFormat;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Reads JSON in UTF-8, and replaces each escaped surrogate with the character itself. Jackson
/// writes half a surrogate pair as an escape, but refuses that escape in a map key since 2.21.8 and
/// 2.22.4.
final class SurrogateUnescaper extends Reader {
  /// Also matches an escaped backslash, because its second character starts no escape.
  private static final Pattern ESCAPE =
      Pattern.compile("\\\\(?:\\\\|u([dD][89a-fA-F]\\p{XDigit}{2}))");

  private static final int ESCAPE_LENGTH = 6;

  private final Reader source;
  private final char[] buffer = new char[1_024];
  private CharBuffer piece = CharBuffer.allocate(0);

  SurrogateUnescaper(InputStream json) {
    this.source = new InputStreamReader(json, UTF_8);
  }

  @Override
  public int read(char[] target, int offset, int length) throws IOException {
    if (!piece.hasRemaining()) {
      StringBuilder text = new StringBuilder();
      for (int count; (count = source.read(buffer)) >= 0; ) {
        text.append(buffer, 0, count);
        if (text.indexOf("\\", text.length() - ESCAPE_LENGTH + 1) < 0) {
          break; // No escape continues in the next piece.
        }
      }
      String plain = text.toString();
      piece =
          CharBuffer.wrap(
              (plain.contains("\\u") ? ESCAPE.matcher(plain).replaceAll(this::unescape) : plain)
                  .toCharArray());
    }
    return piece.read(CharBuffer.wrap(target, offset, length));
  }

  private String unescape(MatchResult escape) {
    String digits = escape.group(1);
    return digits == null ? "$0" : Character.toString(HexFormat.fromHexDigits(digits));
  }

  /// Leaves the stream open, because it belongs to the caller.
  @Override
  public void close() {}
}
