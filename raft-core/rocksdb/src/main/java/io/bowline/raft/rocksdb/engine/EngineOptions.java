package io.bowline.raft.rocksdb.engine;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.IndexType;
import org.rocksdb.Priority;

/// The native options of one database, and its share of the process's memory and threads. Close it
/// after the database.
public final class EngineOptions implements AutoCloseable {
  // Users may set only these options. Many others, such as FIFO compaction or a prefix extractor,
  // would lose data or change the results of scans.
  private static final List<String> DATABASE_OPTIONS =
      List.of(
          "max_open_files",
          "max_background_jobs",
          "max_subcompactions",
          "delayed_write_rate",
          "rate_limiter_bytes_per_sec",
          "bytes_per_sync",
          "compaction_readahead_size",
          "use_direct_reads",
          "use_direct_io_for_flush_and_compaction");
  private static final List<String> TABLE_OPTIONS =
      List.of(
          "compression",
          "bottommost_compression",
          "compression_per_level",
          "level0_file_num_compaction_trigger",
          "level0_slowdown_writes_trigger",
          "level0_stop_writes_trigger",
          "soft_pending_compaction_bytes_limit",
          "hard_pending_compaction_bytes_limit",
          "target_file_size_base",
          "max_bytes_for_level_base",
          "max_bytes_for_level_multiplier",
          "periodic_compaction_seconds",
          "optimize_filters_for_hits");

  /// RocksDB's default rises over time, and a rollback must be able to read the newest files.
  private static final int TABLE_FORMAT_VERSION = 7;

  private static final int WRITE_BUFFERS = 3;
  private static final int BLOOM_BITS_PER_KEY = 10;

  /// RocksDB's minimum. It keeps ten fewer table files open.
  private static final int MIN_OPEN_FILES = 20;

  private static final long MEMORY_PER_OPEN_FILE = 128L << 10;
  private static final int CORES = Runtime.getRuntime().availableProcessors();

  /// With up to seven jobs, RocksDB gives one to flushes and the others to compactions.
  private static final int JOBS = Math.clamp(CORES / 2 + 1, 2, 7);

  private static final int MAX_FLUSH_THREADS = 64;
  private static final AtomicInteger OPEN_DATABASES = new AtomicInteger();

  final DBOptions database;
  final ColumnFamilyOptions tables;
  final ColumnFamilyOptions records;
  final long bufferBytes;
  private final MemoryBudget budget;

  /// Frees what this object holds, newest first.
  private final Deque<Runnable> releases = new ArrayDeque<>();

  EngineOptions(MemoryBudget budget, Map<String, String> overrides) throws IOException {
    this.budget = budget;
    Cache cache = budget.acquire();
    releases.push(budget::release);
    long memory = budget.bytesPerDatabase();
    bufferBytes = memory / 2;
    try {
      database = databaseOptions(overrides, memory);
      tables =
          parse(
              overrides,
              TABLE_OPTIONS,
              Map.of("compression", "kLZ4Compression"),
              ColumnFamilyOptions::getColumnFamilyOptionsFromProps);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
    // Indexes and filters are partitioned and cached, so that they do not grow with the state.
    BlockBasedTableConfig format =
        new BlockBasedTableConfig()
            .setFormatVersion(TABLE_FORMAT_VERSION)
            .setBlockCache(cache)
            .setFilterPolicy(own(new BloomFilter(BLOOM_BITS_PER_KEY)))
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true)
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinL0FilterAndIndexBlocksInCache(true);
    // Three quarters of the write buffers are for the tables, and one quarter for the records.
    tables
        .setTableFormatConfig(format)
        .setWriteBufferSize(bufferBytes / 4)
        .setMaxWriteBufferNumber(WRITE_BUFFERS)
        .setMemtablePrefixBloomSizeRatio(0.02)
        .setMemtableWholeKeyFiltering(true);
    records =
        own(new ColumnFamilyOptions())
            .setTableFormatConfig(format)
            .setCompressionType(CompressionType.LZ4_COMPRESSION)
            .setWriteBufferSize(bufferBytes / 4 / WRITE_BUFFERS)
            .setMaxWriteBufferNumber(WRITE_BUFFERS);
    growThreadPools(OPEN_DATABASES.incrementAndGet());
    releases.push(OPEN_DATABASES::decrementAndGet);
  }

  long scanCacheLimit() {
    return budget.scanCacheLimit(OPEN_DATABASES.get());
  }

  public static void requireAdjustable(String name) {
    if (!DATABASE_OPTIONS.contains(name) && !TABLE_OPTIONS.contains(name)) {
      throw new IllegalArgumentException(
          "the RocksDB option '%s' is unknown or unsafe: use one of %s or %s"
              .formatted(name, DATABASE_OPTIONS, TABLE_OPTIONS));
    }
  }

  private DBOptions databaseOptions(Map<String, String> overrides, long memory) {
    long files = MIN_OPEN_FILES + (memory - MemoryBudget.MIN_DATABASE_BYTES) / MEMORY_PER_OPEN_FILE;
    Map<String, Object> defaults =
        Map.of(
            "max_open_files",
            Math.min(files, 1 << 20),
            "max_background_jobs",
            JOBS,
            // Spreads the writeback of a flush, so that it does not delay the Raft log's fsyncs.
            "bytes_per_sync",
            1 << 20);
    DBOptions options =
        parse(overrides, DATABASE_OPTIONS, defaults, DBOptions::getDBOptionsFromProps);
    int limit = options.maxOpenFiles();
    return options
        // Each shard keeps at least one file open, so a small limit needs a single shard.
        .setTableCacheNumshardbits(limit >= 0 && limit < 256 ? 0 : 4)
        .setCreateIfMissing(true)
        .setCreateMissingColumnFamilies(true)
        .setAtomicFlush(true)
        .setAvoidFlushDuringShutdown(true) // That flush could wait for ever; close has its own.
        .setAllowFAllocate(false)
        .setMaxLogFileSize(4 << 20)
        .setKeepLogFileNum(4);
  }

  private <T extends AbstractNativeReference> T parse(
      Map<String, String> overrides,
      List<String> names,
      Map<String, Object> defaults,
      Function<Properties, @Nullable T> parser) {
    Map<String, String> chosen = new TreeMap<>(overrides);
    chosen.keySet().retainAll(names);
    Properties all = new Properties();
    defaults.forEach((name, value) -> all.setProperty(name, value.toString()));
    all.putAll(chosen);
    T parsed = parser.apply(all);
    if (parsed == null) {
      throw new IllegalArgumentException(
          "RocksDB rejects a value in " + chosen + ": write it as in RocksDB's OPTIONS file");
    }
    return own(parsed);
  }

  private <T extends AbstractNativeReference> T own(T object) {
    releases.push(object::close);
    return object;
  }

  /// All databases of a process share RocksDB's two pools, which never shrink. Each database gets a
  /// flush thread, so that one hung disk does not stall the others. Compactions are limited by the
  /// cores.
  private static void growThreadPools(int databases) {
    Env pools = Env.getDefault();
    pools.incBackgroundThreadsIfNeeded(Math.min(databases, MAX_FLUSH_THREADS), Priority.HIGH);
    pools.incBackgroundThreadsIfNeeded(
        Math.min(databases * (JOBS - 1), Math.max(2, CORES)), Priority.LOW);
  }

  @Override
  public void close() {
    while (!releases.isEmpty()) {
      releases.pop().run();
    }
  }
}
