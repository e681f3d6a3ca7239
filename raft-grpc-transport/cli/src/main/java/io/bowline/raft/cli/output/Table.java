package io.bowline.raft.cli.output;

import io.bowline.raft.logging.ControlCharacters;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A text table with aligned columns.
public final class Table {
  private final List<List<String>> rows = new ArrayList<>();

  /// Creates a table from space-separated column headings.
  public Table(String headings) {
    rows.add(List.of(headings.split(" ", -1)));
  }

  /// Adds a row. Empty cells are shown as a dash.
  public void add(Object... cells) {
    rows.add(
        Stream.of(cells)
            .map(String::valueOf)
            .map(ControlCharacters::escape)
            .map(cell -> cell.isEmpty() ? "-" : cell)
            .toList());
  }

  public void print() {
    int[] widths =
        IntStream.range(0, rows.getFirst().size())
            .map(column -> rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0))
            .toArray();
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int column = 0; column < widths.length; column++) {
        line.append(row.get(column))
            .append(" ".repeat(widths[column] + 2 - row.get(column).length()));
      }
      System.out.println(line.toString().stripTrailing());
    }
  }

  public static String formatBytes(long count) {
    int unit = count < 1024 ? 0 : Math.min(4, (63 - Long.numberOfLeadingZeros(count)) / 10);
    return unit == 0
        ? count + " B"
        : String.format(
            Locale.ROOT, "%.1f %ciB", count / Math.pow(1024, unit), " KMGT".charAt(unit));
  }
}
