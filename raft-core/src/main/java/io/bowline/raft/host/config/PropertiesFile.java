package io.bowline.raft.host.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

/** Reads a file of settings in any of the encodings in which common editors save it. */
public final class PropertiesFile {
  private static final int MAX_BYTES = 1 << 20;

  private PropertiesFile() {}

  /** Returns the text of the file, without a byte order mark. */
  public static String readText(Path file) throws IOException {
    if (Files.isDirectory(file)) {
      throw new IOException(file + " is a directory: give the path of a file");
    }
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    }
    if (bytes.length > MAX_BYTES) {
      throw new IOException(file + " exceeds the limit of 1 MiB for settings: check the path");
    }
    String text = decode(bytes).replace("\uFEFF", "");
    if (text.indexOf('\0') >= 0) {
      throw new IOException(file + " contains NUL bytes: save it as UTF-8 text");
    }
    return text;
  }

  public static Properties read(Path file) throws IOException {
    String text = readText(file);
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(text));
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

  private static String decode(byte[] bytes) {
    char byteOrderMark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    if (byteOrderMark == 0xFEFF || byteOrderMark == 0xFFFE) {
      return new String(bytes, StandardCharsets.UTF_16);
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException notUtf8) {
      return new String(bytes, StandardCharsets.ISO_8859_1);
    }
  }
}
