package io.bowline.raft.rocksdb.engine;

import io.bowline.raft.logging.GuardedLogger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/// Compacts runs of small table files, so that the number of files follows the size of the data.
///
/// Each sync writes a file. If its keys overlap no other file, as rising keys do, RocksDB moves it
/// to the last level and never rewrites it. Bowline's own records need no help, because every batch
/// overwrites one of them.
///
/// A *run* consists of [#RUN_FILES] adjacent files of one level, which together fit into one file.
/// None may be larger than all the others together, so the number of times that a row is rewritten
/// grows only logarithmically.
///
/// Runs on the thread of a sync. Thread-safe, because RocksDB refuses to compact a file twice.
final class SmallFileCompactor {
  private static final GuardedLogger LOG = GuardedLogger.of(SmallFileCompactor.class);
  private static final int RUN_FILES = 16;
  private static final long MAX_RUN_BYTES = 64L << 20;

  /// No run starts after this time, so a large backlog is spread over several syncs.
  private static final long BUDGET_NANOS = 2_000_000_000L;

  private record Run(int level, List<String> files, long bytes) {}

  private final GuardedDatabase db;
  private final DatabaseVolume volume;
  private final FileVerifier verifier;
  private final long maxRunBytes;

  SmallFileCompactor(
      GuardedDatabase db, DatabaseVolume volume, FileVerifier verifier, long targetFileBytes) {
    this.db = db;
    this.volume = volume;
    this.verifier = verifier;
    this.maxRunBytes = Math.min(targetFileBytes, MAX_RUN_BYTES);
  }

  /// Throws no exception, because the sync has already succeeded. The next sync tries again.
  void compact() {
    long start = System.nanoTime();
    try {
      for (boolean progressed = true; progressed; ) {
        progressed = false;
        for (Run run : db.call(this::findRuns)) {
          if (System.nanoTime() - start > BUDGET_NANOS) {
            return;
          }
          progressed |= db.call(() -> tryCompact(run));
        }
      }
    } catch (RuntimeException closed) {
      LOG.debug("stopped compacting small files", "directory", db.directory, "cause", closed);
    }
  }

  private List<Run> findRuns() {
    List<Run> runs = new ArrayList<>();
    for (LevelMetaData level : db.rocks().getColumnFamilyMetaData(db.tables()).levels()) {
      // RocksDB empties level 0 by itself. It lists the files of other levels in key order.
      List<SstFileMetaData> files = level.level() == 0 ? List.of() : level.files();
      for (int first = 0; first + RUN_FILES <= files.size(); ) {
        List<SstFileMetaData> run = files.subList(first, first + RUN_FILES);
        LongSummaryStatistics sizes =
            run.stream().mapToLong(SstFileMetaData::size).summaryStatistics();
        if (sizes.getSum() <= maxRunBytes
            && 2 * sizes.getMax() <= sizes.getSum()
            && run.stream().noneMatch(SstFileMetaData::beingCompacted)) {
          runs.add(
              new Run(
                  level.level(),
                  run.stream().map(SstFileMetaData::fileName).toList(),
                  sizes.getSum()));
          first += RUN_FILES;
        } else {
          first++;
        }
      }
    }
    return runs;
  }

  /// RocksDB stops all writes if a compaction meets damage, or runs out of space or descriptors, so
  /// this checks for those first. The scrubber reports a damaged file.
  private boolean tryCompact(Run run) {
    if (db.areMergesPaused() || !volume.hasRoomFor(2 * run.bytes(), RUN_FILES)) {
      return false;
    }
    try (CompactionOptions options = new CompactionOptions()) {
      for (String file : run.files()) {
        verifier.verifyTable(Path.of(db.directory.toString(), file));
      }
      // Despite its name, this value selects the compression that is configured for the level.
      options.setCompression(CompressionType.DISABLE_COMPRESSION_OPTION);
      db.rocks().compactFiles(options, db.tables(), run.files(), run.level(), 0, null);
      return true;
    } catch (RocksDBException | IOException e) {
      // Usually, one of RocksDB's own compactions has taken the files meanwhile.
      LOG.debug("skipped a run of small files", "directory", db.directory, "cause", e);
      return false;
    }
  }
}
