package io.bowline.raft.testkit.linearizability;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Formats and parses histories as text, with one line per invocation or return in time order:
///
/// ```
/// 1 client 0 asks c1 add 5
/// 2 client 1 asks c1 get
/// 1 gets 5
/// ```
///
/// An invocation without a return has an unknown outcome. Blank lines and lines that start with `#`
/// are ignored. The order of events is preserved, but times and hints are not.
///
/// Whitespace around a line and a leading byte order mark are ignored. If a value ends in
/// whitespace, a backslash precedes its last character.
///
/// @param <I> the request type
/// @param <O> the reply type
public final class HistoryText<I, O> {
  private static final Pattern INVOCATION =
      Pattern.compile("(\\S+)\\s+client\\s+(\\S+)\\s+asks(?:\\s|$)(.*)", Pattern.DOTALL);
  private static final Pattern RETURN =
      Pattern.compile("(\\S+)\\s+gets(?:\\s|$)(.*)", Pattern.DOTALL);

  private final TextForm<I> inputs;
  private final TextForm<O> outputs;

  /// Creates a format from the text forms of requests and replies.
  public HistoryText(TextForm<I> inputs, TextForm<O> outputs) {
    this.inputs = inputs;
    this.outputs = outputs;
  }

  /// Returns the format for the built-in [Models].
  public static HistoryText<Call, String> ofCalls() {
    return new HistoryText<>(TextForm.call(), TextForm.string());
  }

  /// A line with its sort key. At equal times invocations precede returns, because such operations
  /// overlap.
  private record Line(long time, boolean isReturn, String text) {}

  /// Returns the history as text.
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

  /// Reads what [#format] wrote.
  ///
  /// @return in the order of the calls
  /// @throws IllegalArgumentException if a line is malformed, or if the text has no operations,
  ///   because an empty history would pass every check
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
    Matcher call = INVOCATION.matcher(line);
    if (call.matches()) {
      if (places.put(call.group(1), history.size()) != null) {
        throw new IllegalArgumentException("operation " + call.group(1) + " is invoked twice");
      }
      I input = inputs.parse(unescape(call.group(3)));
      history.add(Operation.unknown(Integer.parseInt(call.group(2)), input, position));
      return;
    }
    Matcher reply = RETURN.matcher(line);
    Integer place = reply.matches() ? places.get(reply.group(1)) : null;
    if (place == null) {
      throw new IllegalArgumentException(
          "expected an invocation or the return of an earlier invocation: " + line);
    }
    Operation<I, O> asked = history.get(place);
    if (asked.isKnown()) {
      throw new IllegalArgumentException("operation " + reply.group(1) + " is answered twice");
    }
    O output = outputs.parse(unescape(reply.group(2)));
    history.set(
        place,
        Operation.completed(asked.client(), asked.input(), output, asked.invoked(), position));
  }

  /// Decodes a value and drops its unescaped trailing whitespace.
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
