package io.bowline.raft.runtime.scrub;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.runtime.apply.ApplyPipeline;
import io.bowline.raft.runtime.database.DatabaseScan;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.StoredFile;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Gives a state machine's database its turn in a pass of the [Scrubber]. The [DatabaseScan] reads,
/// keeps the rate and reports errors by itself. This check only follows its progress, so that the
/// host scrubs nothing else meanwhile.
final class DatabaseCheck implements StoredFile {
  /// A stuck state machine must not keep the scrubber from the host's other files.
  private static final long MAX_STALL_NANOS = 60_000_000_000L;

  private final GroupId group;
  private final ApplyPipeline apply;
  private final NodeEnvironment environment;
  private final long bytesPerSecond;
  private @Nullable DatabaseScan scan;
  private long advancedAtNanos;

  DatabaseCheck(
      GroupId group, ApplyPipeline apply, NodeEnvironment environment, long bytesPerSecond) {
    this.group = group;
    this.apply = apply;
    this.environment = environment;
    this.bytesPerSecond = bytesPerSecond;
  }

  /// Only a name, because the node does not know where the database is.
  @Override
  public Path path() {
    return Path.of("database of " + group);
  }

  @Override
  public Verified verify(long offset) {
    long now = environment.nanoTime();
    if (scan == null) {
      scan = apply.scanDatabase(bytesPerSecond);
      advancedAtNanos = now;
      return new Verified(0, scan == null);
    }
    boolean hasEnded = scan.hasEnded();
    long end = scan.bytesRead();
    advancedAtNanos = end > offset ? now : advancedAtNanos;
    if (now - advancedAtNanos >= MAX_STALL_NANOS) {
      scan.abandon(() -> {});
      hasEnded = true;
    }
    return new Verified(end, hasEnded);
  }

  /// Needs no step, because [#verify] never fails.
  @Override
  public Map<GroupId, Long> repair() {
    return Map.of();
  }
}
