package io.bowline.raft.storage.directory;

import static java.util.stream.Collectors.toSet;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.common.FileTrees;
import io.bowline.raft.storage.directory.disaster.Choices;
import io.bowline.raft.storage.directory.disaster.DisasterPlanner;
import io.bowline.raft.storage.directory.disaster.Plan;
import io.bowline.raft.storage.directory.disaster.PlanFormat;
import io.bowline.raft.storage.directory.disaster.PlanText;
import io.bowline.raft.storage.directory.disaster.Report;
import io.bowline.raft.storage.directory.disaster.ReportFormat;
import io.bowline.raft.storage.directory.disaster.Source;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs the three steps of `bowline disaster` for states in memory. Every node from n1 to n5
/// without a report counts as lost.
public final class DisasterDrill {
  private final DisasterRecovery recovery =
      new DisasterRecovery(new FileDisk(), new SecureRandom(), null, _ -> {});
  Set<GroupId> groups = Set.of();
  boolean acceptsLoss;
  long minTerm;
  @Nullable NodeId from;
  @Nullable EntryId stopBefore;
  @Nullable String address;

  public DisasterDrill() {}

  /// Returns the plan's text, with single spaces. Applies the plan unless it is refused.
  public String run(Path... directories) throws IOException {
    List<Report> reports = new ArrayList<>();
    for (Path path : directories) {
      reports.add(
          ReportFormat.decode(
              "report",
              recovery.report(path, "none", List.of(), List.of(), null, null, null, address)));
    }
    List<NodeId> reported = reports.stream().map(one -> one.directory().node()).toList();
    Set<NodeId> lost =
        Stream.of(1, 2, 3, 4, 5)
            .map(HostFixture::id)
            .filter(id -> !reported.contains(id))
            .collect(toSet());
    Set<GroupId> accepted =
        reports.stream()
            .flatMap(one -> one.sources().stream())
            .map(Source::group)
            .filter(_ -> acceptsLoss)
            .collect(toSet());
    Plan plan =
        DisasterPlanner.plan(
            reports,
            new Choices(groups, lost, accepted, Set.of(), minTerm, List.of(), from, stopBefore));
    if (plan.refusals().isEmpty()) {
      for (NodeId node : reported) {
        recovery.apply(PlanFormat.encode(plan), node, false);
      }
    }
    return PlanText.of(plan).replaceAll(" +", " ");
  }

  /// The command needs real files, so this runs it on copies, and copies the new files back.
  String run(CrashDisk disk, Path... directories) throws IOException {
    Path root = Files.createTempDirectory("disaster");
    try {
      List<Path> copies = new ArrayList<>();
      for (Path directory : directories) {
        copies.add(Files.createDirectory(root.resolve(directory.getFileName())));
        for (Path file : filesIn(disk, directory)) {
          Path copy = copies.getLast().resolve(directory.relativize(file));
          Files.createDirectories(copy.getParent());
          Files.write(copy, disk.content(file));
        }
      }
      String plan = run(copies.toArray(Path[]::new));
      for (int i = 0; i < directories.length; i++) {
        replace(disk, directories[i], copies.get(i));
      }
      return plan;
    } finally {
      FileTrees.delete(new FileDisk(), root);
    }
  }

  private static void replace(CrashDisk disk, Path directory, Path copy) throws IOException {
    filesIn(disk, directory).forEach(disk::lose);
    try (Stream<Path> files = Files.walk(copy)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = copy.relativize(file).toString();
        if (!name.matches("disaster\\+.*|LOCK|owner")) {
          Path target = directory.resolve(name);
          disk.createDirectories(target.getParent());
          WholeFile.write(disk, target, Files.readAllBytes(file));
          disk.syncDirectory(target.getParent());
        }
      }
    }
  }

  private static List<Path> filesIn(CrashDisk disk, Path directory) {
    return disk.files().stream().filter(file -> file.startsWith(directory)).toList();
  }
}
