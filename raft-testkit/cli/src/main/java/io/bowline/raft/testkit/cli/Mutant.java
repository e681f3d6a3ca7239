package io.bowline.raft.testkit.cli;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.zip.CRC32;

/**
 * One edit of one file, as a slip of the pen would make it.
 *
 * @param file relative to the project's root, with slashes
 * @param place the type and method around it; with a number where the same edit is possible twice
 * @param operator what kind of slip it is
 * @param line where it begins, from 1
 * @param start the first character that makes way
 * @param end the first one behind that stays
 * @param put what stands there instead
 * @param before the lines that it touches, without what is left and right of them
 * @param after the same lines with the edit
 */
record Mutant(
    String file,
    String place,
    Operator operator,
    int line,
    int start,
    int end,
    String put,
    String before,
    String after) {

  /** The kinds of slips. */
  enum Operator {
    NEGATED,
    OPERAND,
    BOUND,
    DROPPED,
    MIN_MAX,
    CONSTANT
  }

  String apply(String text) {
    return text.substring(0, start) + put + text.substring(end);
  }

  /** The same edit in code that does it only when that number is called. */
  String applyAsleep(String text, int number) {
    String old = text.substring(start, end);
    String isOn = MutantSwitch.class.getName() + ".isOn(" + number + ")";
    String both =
        operator == Operator.DROPPED
            ? "{ if (!" + isOn + ") { " + old + " } }"
            : "(" + isOn + " ? (" + put + ") : (" + old + "))";
    return text.substring(0, start) + both + text.substring(end);
  }

  boolean overlaps(Mutant other) {
    return start < other.end && other.start < end;
  }

  /** Tells it from all others by its text, so that it stays the same while code moves. */
  String key() {
    CRC32 crc = new CRC32();
    String text = String.join("\n", file, place, before, after);
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return String.format(Locale.ROOT, "%08x", crc.getValue());
  }

  /** Its package as the code speaks of it: {@code core}, {@code storage.log}. */
  String folder() {
    String name = className();
    return name.substring(0, name.lastIndexOf('.')).replace("io.bowline.raft.", "");
  }

  /** Of the file that it edits, with the package. */
  String className() {
    String sources = "/java/";
    return file.substring(file.indexOf(sources) + sources.length(), file.lastIndexOf('.'))
        .replace('/', '.');
  }
}
