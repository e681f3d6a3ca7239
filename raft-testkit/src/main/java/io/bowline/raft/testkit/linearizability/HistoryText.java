package io.bowline.raft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Formats and parses histories as text, with one line per invocation or return in time order:
 *
 * <pre>
 * 1 client 0 asks c1 add 5
 * 2 client 1 asks c1 get
 * 1 gets 5
 * </pre>
 *
 * <p>An invocation without a return has an unknown outcome. Blank lines and lines that start with
 * {@code #} are ignored. The order of events is preserved, but times and hints are not.
 *
 * <p>Whitespace around a line and a leading byte order mark are ignored. If a value ends in
 * whitespace, a backslash precedes its last character.
 *
 * @param <I> the request type
 * @param <O> the reply type
 */
public final class HistoryText<I, O> {
  private final TextForm<I> inputs;
  private final TextForm<O> outputs;

  /** Creates a format from the text forms of requests and replies. */
  public HistoryText(TextForm<I> inputs, TextForm<O> outputs) {
    this.inputs = inputs;
    this.outputs = outputs;
  }

  /** Returns the format for the built-in {@link Models}. */
  public static HistoryText<Call, String> ofCalls() {
    return new HistoryText<>(TextForm.call(), TextForm.string());
  }

  /**
   * A line with its sort key. At equal times invocations precede returns, because such operations
   * overlap.
   */
  private record Line(long time, boolean isReturn, String text) {}

  /** Returns the history as text. */
  public String format(List<Operation<I, O>> history) {
    List<Line> lines = new ArrayList<>();
    int number = 0;
    for (Operation<I, O> operation : history) {
      number++;
      String asks = number + " client " + operation.client() + " asks ";
      String input = escape(inputs.format(operation.input()));
      lines.add(new Line(operation.invoked(), false, asks + input));
      O output = operation.output();
      if (output != null) {
        String gets = number + " gets " + escape(outputs.format(output));
        lines.add(new Line(operation.returned(), true, gets));
      }
    }
    lines.sort(Comparator.comparingLong(Line::time).thenComparing(Line::isReturn));
    StringBuilder text = new StringBuilder();
    lines.forEach(line -> text.append(line.text()).append('\n'));
    return text.toString();
  }

  private static String escape(String text) {
    String escaped = text.replace("\\", "\\\\").replace("\n", "\\n").replace("\r", "\\r");
    int last = escaped.length() - 1;
    return last >= 0 && Character.isWhitespace(escaped.charAt(last))
        ? escaped.substring(0, last) + '\\' + escaped.charAt(last)
        : escaped;
  }

  /**
   * Reads what {@link #format} wrote.
   *
   * @return in the order of the calls
   * @throws IllegalArgumentException if a line is malformed, or if the text has no operations,
   *     because an empty history would pass every check
   */
  public List<Operation<I, O>> parse(String text) {
    Map<String, Integer> places = new HashMap<>();
    List<Operation<I, O>> history = new ArrayList<>();
    long position = 0;
    for (String line :
        text.replaceFirst("^\\uFEFF", "").lines().map(String::stripLeading).toList()) {
      position++;
      if (line.isBlank() || line.startsWith("#")) {
        continue;
      }
      try {
        add(line, position, places, history);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("line " + position + ": " + e.getMessage(), e);
      }
    }
    if (history.isEmpty()) {
      throw new IllegalArgumentException(
          "the history has no operations: expected lines such as '1 client 0 asks c1 get'");
    }
    return history;
  }

  private void add(
      String line, long position, Map<String, Integer> places, List<Operation<I, O>> history) {
    String[] words = line.split("\\s", 5);
    if (words.length >= 4 && words[1].equals("client") && words[3].equals("asks")) {
      if (places.put(words[0], history.size()) != null) {
        throw new IllegalArgumentException("operation " + words[0] + " is invoked twice");
      }
      I input = inputs.parse(words.length == 4 ? "" : unescape(words[4]));
      history.add(Operation.unknown(Integer.parseInt(words[2]), input, position));
      return;
    }
    String[] parts = line.split("\\s", 3);
    Integer place = places.get(parts[0]);
    if (parts.length < 2 || !parts[1].equals("gets") || place == null) {
      throw new IllegalArgumentException(
          "expected an invocation or the return of an earlier invocation: " + line);
    }
    Operation<I, O> asked = history.get(place);
    if (asked.isKnown()) {
      throw new IllegalArgumentException("operation " + parts[0] + " is answered twice");
    }
    O output = outputs.parse(parts.length == 2 ? "" : unescape(parts[2]));
    history.set(
        place,
        Operation.completed(asked.client(), asked.input(), output, asked.invoked(), position));
  }

  /** Decodes a value and drops its unescaped trailing whitespace. */
  private static String unescape(String text) {
    StringBuilder plain = new StringBuilder();
    int end = text.stripTrailing().length();
    for (int i = 0; i < end; i++) {
      char c = text.charAt(i);
      if (c == '\\') {
        if (i + 1 == text.length()) {
          throw new IllegalArgumentException(
              "'"
                  + text
                  + "' ends in a backslash: double it for a literal backslash. If it escaped a"
                  + " trailing space that an editor removed, put the space back");
        }
        i++;
        char next = text.charAt(i);
        plain.append(next == 'n' ? '\n' : next == 'r' ? '\r' : next);
      } else {
        plain.append(c);
      }
    }
    return plain.toString();
  }
}
