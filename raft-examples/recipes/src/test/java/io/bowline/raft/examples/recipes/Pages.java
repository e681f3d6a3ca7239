package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.Codec;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/// Splits work on a large table into steps that fit a command's limits.
final class Pages {
  private Pages() {}

  /// Visits 1,000 rows or about 4 MiB, and returns the key at which the next page starts.
  static <K, V> Optional<K> visit(
      Stream<Map.Entry<K, V>> scan, Codec<V> values, BiConsumer<K, V> action) {
    var rows = scan.iterator();
    for (long count = 0, bytes = 0; rows.hasNext(); count++) {
      Map.Entry<K, V> row = rows.next();
      if (count == 1000 || bytes >= 4 << 20) {
        return Optional.of(row.getKey());
      }
      bytes += values.encode(row.getValue()).length;
      action.accept(row.getKey(), row.getValue());
    }
    return Optional.empty();
  }
}
