package io.bowline.raft.testkit.picture;

/// Builds the text of a JSON array one element at a time.
final class JsonArrayBuilder {
  private final StringBuilder text = new StringBuilder("[");

  /// Appends a value whose string form is already valid JSON.
  void add(Object json) {
    if (text.length() > 1) {
      text.append(',');
    }
    text.append(json);
  }

  /// Appends the values as a nested array.
  void addRow(Object... values) {
    JsonArrayBuilder row = new JsonArrayBuilder();
    for (Object value : values) {
      row.add(value);
    }
    add(row);
  }

  /// Returns a JSON string literal that is safe to embed in an HTML script element.
  static String quote(String value) {
    StringBuilder quoted = new StringBuilder("\"");
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c == '"' || c == '\\') {
        quoted.append('\\').append(c);
      } else if (c < ' ' || c == '<' || c > '~') {
        quoted.append("\\u").append(String.format(java.util.Locale.ROOT, "%04x", (int) c));
      } else {
        quoted.append(c);
      }
    }
    return quoted.append('"').toString();
  }

  /// Converts nanoseconds to a JSON number in microseconds.
  static String micros(long nanos) {
    long remainder = nanos % 1_000;
    return remainder == 0 ? Long.toString(nanos / 1_000) : Double.toString(nanos / 1e3);
  }

  @Override
  public String toString() {
    return text + "]";
  }
}
