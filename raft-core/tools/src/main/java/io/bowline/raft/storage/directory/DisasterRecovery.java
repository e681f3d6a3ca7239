package io.bowline.raft.storage.directory;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.ReportFormat;
import io.bowline.raft.storage.directory.disaster.host.DatabaseClient;
import io.bowline.raft.storage.directory.disaster.host.LogStore;
import io.bowline.raft.storage.directory.disaster.host.PlanApplier;
import io.bowline.raft.storage.directory.disaster.host.Reporter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.spi.ToolProvider;
import org.jspecify.annotations.Nullable;

/// Runs the two steps of `bowline disaster` that touch a host's files. Use it instead of the
/// command if the host has a custom [Disk]. See docs/operations/recover.md.
///
/// ```java
/// var recovery = new DisasterRecovery(disk, new SecureRandom(), null, System.err::println);
/// String report = recovery.report(directory, "none", List.of(), List.of(), null, null, null, null);
/// // Give all hosts' reports to "bowline disaster plan", which reads no other file.
/// recovery.apply(Files.readString(Path.of("shop.plan")), NodeId.of("n2"), false);
/// ```
///
/// Not thread-safe. Calls block on disk I/O, and hold the lock of each directory that they read.
public final class DisasterRecovery {
  private final Disk disk;
  private final LogStore logs;
  private final DatabaseClient databases;
  private final Consumer<String> progress;

  /// Creates an instance without accessing any file.
  ///
  /// @param disk the host's disk, which must keep its files in the local file system
  /// @param random generates the new incarnations and bootstrap IDs; use a `SecureRandom`
  /// @param databaseProgram runs a program that calls `DurableState.runDatabaseTool` with the given
  ///   arguments, and passes on its output and exit code; null if the state is in memory
  /// @param progress receives a line before each long step, and the program's other output
  public DisasterRecovery(
      Disk disk,
      RandomGenerator random,
      @Nullable ToolProvider databaseProgram,
      Consumer<String> progress) {
    this.disk = requireNonNull(disk, "disk");
    this.progress = requireNonNull(progress, "progress");
    this.logs = new DisasterLogStore(disk, requireNonNull(random, "random"), progress);
    this.databases = new DatabaseClient(databaseProgram, progress);
  }

  /// Verifies a stopped directory, its databases and the given backups, and describes them. It
  /// changes no data.
  ///
  /// @param directory a group's data directory or a host directory. It must exist, and may be empty
  /// @param database the database's path, in which `{group}` stands for the ID of a host
  ///   directory's group; "none" if the state is in memory; or null if the database lies beside the
  ///   log, as a `RocksService`'s does
  /// @param backups each a file, or `GROUP=FILE`
  /// @param archives directories of `bowline admin archive`, or folders in them
  /// @param cluster like `node` and `address`, needed only if no intact file names it
  /// @param node the directory's node
  /// @param group needed only for a group's own directory, if no intact file names the group
  /// @param address the node's `host:port`, which replaces the stored one
  /// @return the report, as ASCII text
  /// @throws IllegalArgumentException if an argument is missing or wrong; the message has the
  ///   remedy
  /// @throws DirectoryRefusedException if the directory is in use, or another command is unfinished
  /// @throws IOException if a file cannot be read, although it may be intact
  public String report(
      Path directory,
      @Nullable String database,
      List<String> backups,
      List<Path> archives,
      @Nullable ClusterId cluster,
      @Nullable NodeId node,
      @Nullable GroupId group,
      @Nullable String address)
      throws IOException {
    LogStore.Owner given = new LogStore.Owner(cluster, node, group, address, null);
    return ReportFormat.encode(
        new Reporter(disk, logs, databases, progress, directory)
            .report(given, database, backups, archives));
  }

  /// Carries out one node's part of a plan, in every directory that the node has reported. It moves
  /// old files aside, and deletes none. After a crash or an [IOException], call it again; until
  /// then, no node starts on those directories.
  ///
  /// @param plan the text that `bowline disaster plan --write` has written
  /// @param node the node that owns this host's directories
  /// @param isDryRun whether to stop after the checks
  /// @return a line for each directory, which says what the plan makes of it
  /// @throws IllegalArgumentException if the plan is incomplete, foreign or outdated, or if a file
  ///   or free space is missing; nothing was changed
  /// @throws DirectoryRefusedException if a directory is in use; nothing was changed
  /// @throws IOException if I/O fails
  public List<String> apply(String plan, NodeId node, boolean isDryRun) throws IOException {
    return new PlanApplier(disk, logs, databases, progress).apply(plan, node, isDryRun);
  }
}
