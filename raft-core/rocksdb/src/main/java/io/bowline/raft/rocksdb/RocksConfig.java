package io.bowline.raft.rocksdb;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.rocksdb.engine.EngineOptions;
import io.bowline.raft.rocksdb.engine.MemoryBudget;
import io.bowline.raft.rocksdb.engine.RocksEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The memory and the RocksDB options of a database. Immutable and thread-safe.
///
/// ```java
/// RocksConfig config =
///     RocksConfig.defaults()
///         .withSharedMemory(2L << 30, 100)
///         .withOption("bottommost_compression", "kZSTD");
/// RocksService service = Visits.SERVICE.config(config); // for all groups of the host
/// ```
public final class RocksConfig {
  private static final RocksConfig DEFAULTS = new RocksConfig(256L << 20, null, Map.of());

  private final long memoryBytes;
  private final @Nullable MemoryBudget shared;
  private final Map<String, String> options;

  private RocksConfig(
      long memoryBytes, @Nullable MemoryBudget shared, Map<String, String> options) {
    this.memoryBytes = memoryBytes;
    this.shared = shared;
    this.options = Map.copyOf(options);
  }

  /// Returns the default configuration, which gives each database 256 MiB.
  public static RocksConfig defaults() {
    return DEFAULTS;
  }

  /// Gives each database its own memory for the cache and write buffers, nearly all outside the
  /// Java heap.
  ///
  /// @param memoryBytes at least 4 MiB
  /// @throws IllegalArgumentException if it is less
  public RocksConfig withMemoryBytes(long memoryBytes) {
    MemoryBudget.validate(memoryBytes, 1);
    return new RocksConfig(memoryBytes, null, options);
  }

  /// Creates one budget for all databases that are opened with the returned configuration, or with
  /// one that [#withOption] derives from it. Half is a common cache, and the rest is divided evenly
  /// into write buffers. The memory is freed when the last database closes.
  ///
  /// @param memoryBytes at least 4 MiB for each database
  /// @param maxDatabases how many may be open at once; at least 1
  /// @throws IllegalArgumentException if an argument is too small
  public RocksConfig withSharedMemory(long memoryBytes, int maxDatabases) {
    MemoryBudget.validate(memoryBytes, maxDatabases);
    return new RocksConfig(memoryBytes, new MemoryBudget(memoryBytes, maxDatabases), options);
  }

  /// Sets a RocksDB option, in the notation of RocksDB's options files. Only options that cannot
  /// affect durability, results or the memory budget are accepted (docs/guide/database.md). An
  /// invalid value makes `open` throw.
  ///
  /// @throws IllegalArgumentException if the option may not be set, or the value is not one word
  public RocksConfig withOption(String name, String value) {
    EngineOptions.requireAdjustable(requireNonNull(name, "name"));
    if (!requireNonNull(value, "value").matches("[\\w.:-]+")) {
      throw new IllegalArgumentException(
          name + " is '" + value + "': use only letters, digits and the characters _ . : -");
    }
    Map<String, String> next = new HashMap<>(options);
    next.put(name, value);
    return new RocksConfig(memoryBytes, shared, next);
  }

  /// Opens a database with this configuration.
  RocksEngine openEngine(Path directory, Disk disk) throws IOException {
    MemoryBudget budget = shared == null ? new MemoryBudget(memoryBytes, 1) : shared;
    return new RocksEngine(directory, budget, options, disk);
  }
}
