package io.bowline.raft.testkit.picture;

import java.util.ArrayDeque;

/// A bounded series of timestamped JSON rows for one node. When it is full, the oldest row is
/// dropped.
final class TimelineRows {
  private static final int MAX_ROWS = 50_000;

  private final ArrayDeque<String> rows = new ArrayDeque<>();

  void add(long atNanos, Object... values) {
    JsonArrayBuilder row = new JsonArrayBuilder();
    row.add(JsonArrayBuilder.micros(atNanos));
    for (Object value : values) {
      row.add(value);
    }
    rows.add(row.toString());
    if (rows.size() > MAX_ROWS) {
      rows.remove();
    }
  }

  @Override
  public String toString() {
    return "[" + String.join(",", rows) + "]";
  }
}
