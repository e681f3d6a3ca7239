package io.bowline.raft.examples.recipes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/// Remembers the log index at which each of the latest requests was applied, by an ID that the
/// product's own client chose. It is part of the replicated state, so only `apply` and `restore`
/// change it. An ID must not contain a space or a line break.
final class RequestTable {
  static final int CAPACITY = 10_000;

  private final SequencedMap<String, Long> indexes = new LinkedHashMap<>(); // In log order.

  /// Returns the index of the request's first attempt, which is `index` if it is new.
  long firstIndex(String requestId, long index) {
    long first = indexes.computeIfAbsent(requestId, _ -> index);
    if (indexes.size() > CAPACITY) { // Never evict by a local clock, or replicas would differ.
      indexes.pollFirstEntry();
    }
    return first;
  }

  void save(Path file) throws IOException {
    Files.write(
        file, indexes.entrySet().stream().map(e -> e.getKey() + " " + e.getValue()).toList());
  }

  void load(Path file) throws IOException {
    indexes.clear();
    if (Files.exists(file)) { // An imported snapshot has no table.
      for (String line : Files.readAllLines(file)) {
        String[] parts = line.split(" ", 2);
        indexes.put(parts[0], Long.valueOf(parts[1]));
      }
    }
  }
}
