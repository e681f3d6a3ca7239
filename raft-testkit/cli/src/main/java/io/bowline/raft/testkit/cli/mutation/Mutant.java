package io.bowline.raft.testkit.cli.mutation;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.zip.CRC32;

/**
 * A single source edit that imitates a programming mistake.
 *
 * @param file path relative to the project root, with forward slashes
 * @param place the enclosing type and method, numbered if the same edit occurs there more than once
 * @param operator the kind of mutation
 * @param line the first line, counted from 1
 * @param start offset of the first replaced character
 * @param end offset after the last replaced character
 * @param replacement the replacement text
 * @param before the affected lines without leading and trailing whitespace
 * @param after the same lines after the edit
 */
record Mutant(
    String file,
    String place,
    Operator operator,
    int line,
    int start,
    int end,
    String replacement,
    String before,
    String after) {

  /** The mutation operators. */
  enum Operator {
    NEGATED,
    OPERAND,
    BOUND,
    DROPPED,
    MIN_MAX,
    CONSTANT
  }

  String apply(String text) {
    return text.substring(0, start) + replacement + text.substring(end);
  }

  /**
   * Returns the source text with both the original and the mutated code in it. A {@link
   * MutantSwitch} condition selects the mutated code at run time while mutant {@code number} is
   * enabled.
   */
  String applySwitchable(String text, int number) {
    String old = text.substring(start, end);
    String isOn = MutantSwitch.class.getName() + ".isOn(" + number + ")";
    String both =
        operator == Operator.DROPPED
            ? "{ if (!" + isOn + ") { " + old + " } }"
            : "(" + isOn + " ? (" + replacement + ") : (" + old + "))";
    return text.substring(0, start) + both + text.substring(end);
  }

  boolean overlaps(Mutant other) {
    return start < other.end && other.start < end;
  }

  /** Returns an ID derived from the edit's text, which stays the same when code moves. */
  String key() {
    CRC32 crc = new CRC32();
    String text = String.join("\n", file, place, before, after);
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return String.format(Locale.ROOT, "%08x", crc.getValue());
  }

  /** Returns the package relative to {@code io.bowline.raft}, such as {@code storage.log}. */
  String packageName() {
    String name = className();
    return name.substring(0, name.lastIndexOf('.')).replace("io.bowline.raft.", "");
  }

  /** Returns the qualified name of the mutated class. */
  String className() {
    String sources = "/java/";
    return file.substring(file.indexOf(sources) + sources.length(), file.lastIndexOf('.'))
        .replace('/', '.');
  }
}
