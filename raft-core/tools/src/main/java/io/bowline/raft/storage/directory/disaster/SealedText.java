package io.bowline.raft.storage.directory.disaster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.regex.Matcher.quoteReplacement;
import static java.util.stream.Collectors.joining;

import java.util.Collection;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The text format of reports and plans: a title with a version, lines of fields, and a checksum. A
/// text that had lost a line would hide a source.
///
/// People copy these files between machines and from terminals, so the checksum ignores line ends,
/// a byte order mark, a terminal's control sequences, blanks around a line, and all lines before
/// the title or after the checksum. A no-break space counts as a space. Fields are ASCII, and so do
/// not depend on the locale.
public final class SealedText {
  private static final Pattern NOT_PLAIN = Pattern.compile("[^\\w./:@+-]");
  private static final Pattern ESCAPED = Pattern.compile("%(\\p{XDigit}{2})");
  private static final Pattern INVISIBLE = Pattern.compile("\uFEFF|\\e\\[[0-9;?]*[A-Za-z]");
  private static final Pattern TITLE = Pattern.compile("bowline disaster \\w+ \\d+");

  /// Version 2 appends fields to some lines, and has one more flag.
  private static final int VERSION = 2;

  private static final String NONE = "-";
  private static final String CHECKSUM = "checksum ";

  private SealedText() {}

  /// Returns the whole text. `kind` names the format.
  public static String seal(String kind, List<String> lines) {
    List<String> all = Stream.concat(Stream.of(title(kind) + VERSION), lines.stream()).toList();
    return String.join("\n", all) + "\n" + CHECKSUM + checksum(all) + "\n";
  }

  /// Returns the lines that were sealed.
  ///
  /// @param name names the file in errors
  /// @throws IllegalArgumentException unless the text is whole, and of this kind and a known
  ///   version
  public static List<String> open(String kind, String name, String text) {
    List<String> all = linesOf(text);
    String command = "bowline disaster " + kind;
    if (all.isEmpty() || !all.getFirst().startsWith(title(kind))) {
      throw new IllegalArgumentException(
          name
              + " is not a "
              + kind
              + ": give a file that was written by "
              + command
              + ", in UTF-8");
    }
    if (IntStream.rangeClosed(1, VERSION)
        .noneMatch(one -> all.getFirst().equals(title(kind) + one))) {
      throw new IllegalArgumentException(
          name + " is from another release: use the same version of bowline on every host");
    }
    if (all.stream().filter(TITLE.asMatchPredicate()).count() > 1) {
      throw new IllegalArgumentException(name + " holds several texts: give each its own file");
    }
    List<String> body = all.stream().takeWhile(line -> !line.startsWith(CHECKSUM)).toList();
    if (body.size() == all.size() || !all.get(body.size()).equals(CHECKSUM + checksum(body))) {
      throw new IllegalArgumentException(
          name + " is incomplete or was edited: copy it again, or repeat " + command);
    }
    return body.subList(1, body.size());
  }

  /// Returns the checksum of a whole text, as eight hexadecimal digits.
  public static String checksumOf(String text) {
    return checksum(linesOf(text).stream().takeWhile(line -> !line.startsWith(CHECKSUM)).toList());
  }

  static String title(String kind) {
    return "bowline disaster " + kind + " ";
  }

  /// Returns the lines from the title on.
  private static List<String> linesOf(String text) {
    String visible = INVISIBLE.matcher(text).replaceAll("").replace('\u00A0', ' ');
    Stream<String> lines = visible.lines().map(String::strip);
    return lines.filter(s -> !s.isEmpty()).dropWhile(TITLE.asMatchPredicate().negate()).toList();
  }

  private static String checksum(List<String> lines) {
    CRC32C crc = new CRC32C();
    lines.forEach(line -> crc.update((line.strip() + "\n").getBytes(UTF_8)));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  /// Formats a line. A field may be null, or a collection.
  public static String line(@Nullable Object... fields) {
    return Stream.of(fields).map(SealedText::field).collect(joining(" "));
  }

  private static String field(@Nullable Object value) {
    if (value instanceof Collection<?> all) {
      return all.isEmpty() ? NONE : all.stream().map(SealedText::field).collect(joining(","));
    }
    if (value == null) {
      return NONE;
    }
    return value.toString().equals(NONE) ? "%2D" : escape(value.toString());
  }

  /// Percent-encodes the UTF-8 bytes that are not plain.
  private static String escape(String text) {
    return NOT_PLAIN
        .matcher(new String(text.getBytes(UTF_8), ISO_8859_1))
        .replaceAll(one ->
            "%" + HexFormat.of().withUpperCase().formatHex(one.group().getBytes(ISO_8859_1)));
  }

  private static String unescape(String field) {
    String bytes =
        ESCAPED
            .matcher(field)
            .replaceAll(
                one -> quoteReplacement(Character.toString(HexFormat.fromHexDigits(one.group(1)))));
    return new String(bytes.getBytes(ISO_8859_1), UTF_8);
  }

  /// Reads the fields of one line, in order.
  public static final class Fields {
    private final Iterator<String> remaining;

    public Fields(String line) {
      this.remaining = List.of(line.split(" ")).iterator();
    }

    public boolean hasNext() {
      return remaining.hasNext();
    }

    public <T> List<T> list(Function<String, T> parser) {
      String field = remaining.next();
      return field.equals(NONE)
          ? List.of()
          : Stream.of(field.split(",")).map(s -> parser.apply(unescape(s))).toList();
    }

    public <T> @Nullable T optional(Function<String, T> parser) {
      return list(parser).stream().findAny().orElse(null);
    }

    public String text() {
      return Objects.requireNonNull(optional(text -> text));
    }

    public long number() {
      return Long.parseLong(text());
    }
  }
}
