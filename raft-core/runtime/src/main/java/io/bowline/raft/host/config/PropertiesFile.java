package io.bowline.raft.host.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.regex.Pattern;

/// Reads a small file of settings in UTF-8. A comment may be in any encoding.
public final class PropertiesFile {
  private static final int MAX_BYTES = 1 << 20;

  /// Matches a line with an undecodable byte, or with a NUL as in UTF-16, outside a comment.
  private static final Pattern NOT_UTF_8 = Pattern.compile("^(?!\\h*!)[^#]*[\uFFFD\0]");

  /// A regular expression for the start of an entry `ID=HOST:PORT`.
  public static final String HOST_ENTRY = "[\\w.-]+\\h*=\\h*\\S+:\\d";

  /// [Properties] takes a comment after a value for a part of it, so a backslash at its end would
  /// hide the next line. In Shift JIS, some characters end with the byte of a backslash. A comment
  /// that continues into an entry `ID=HOST:PORT` stays, so that the list's reader can refuse it.
  private static final Pattern TRAILING_COMMENT =
      Pattern.compile(
          "(?<=[\\h=])#[^\r\n]*+(?!(?<=\\\\)\\R[\\h#]*+(?!(?i:bowline))" + HOST_ENTRY + ")");

  private PropertiesFile() {}

  /// Returns the text of the file, without a byte order mark.
  public static String readText(Path file) throws IOException {
    if (Files.isDirectory(file)) {
      throw new IOException(file + " is a directory: give the path of a file");
    }
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    }
    if (bytes.length > MAX_BYTES) {
      throw new IOException(file + " exceeds the limit of 1 MiB: check the path");
    }
    String text = new String(bytes, StandardCharsets.UTF_8).replace("\uFEFF", "");
    if (text.lines().anyMatch(NOT_UTF_8.asPredicate())) {
      throw new IOException(file + " is in another encoding: save it as UTF-8");
    }
    return text;
  }

  public static Properties read(Path file) throws IOException {
    String text = readText(file);
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(TRAILING_COMMENT.matcher(text).replaceAll("")));
    } catch (IllegalArgumentException e) {
      throw new IOException(
          file + " has a malformed Unicode escape: write paths with / or doubled backslashes", e);
    }
    // YAML and INI files parse as properties, but all of their settings would be ignored.
    if (properties.containsKey("bowline") || properties.containsKey("[bowline]")) {
      throw new IOException(
          file + " has a 'bowline' section: write full keys, such as bowline.election-timeout=1s");
    }
    return properties;
  }
}
