package io.bowline.raft.harness.groups;

import static java.util.stream.Collectors.toSet;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.common.FileTrees;
import io.bowline.raft.storage.directory.DisasterRecovery;
import io.bowline.raft.storage.directory.disaster.Choices;
import io.bowline.raft.storage.directory.disaster.Decision;
import io.bowline.raft.storage.directory.disaster.DisasterPlanner;
import io.bowline.raft.storage.directory.disaster.Plan;
import io.bowline.raft.storage.directory.disaster.PlanFormat;
import io.bowline.raft.storage.directory.disaster.PlanText;
import io.bowline.raft.storage.directory.disaster.Report;
import io.bowline.raft.storage.directory.disaster.ReportFormat;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs `bowline disaster` for stopped simulated hosts. The command needs real files, so it works
/// on copies, and the new files are then copied back.
final class SimulatedDisaster {
  private final DamageCluster cluster;
  Set<GroupId> groups = Set.of();
  Set<GroupId> acceptedLosses = Set.of();
  @Nullable EntryId stopBefore;

  /// What the database program says of each host's database, or null to report none.
  @Nullable String database;

  /// The host of the latest new group.
  @Nullable Machine survivor;

  SimulatedDisaster(DamageCluster cluster) {
    this.cluster = cluster;
  }

  String run(Machine survivor) throws IOException {
    return run(List.of(survivor));
  }

  /// Returns the plan's text, with single spaces, and applies the plan unless it is refused. All
  /// other hosts count as lost.
  String run(List<Machine> machines) throws IOException {
    Path root = Files.createTempDirectory("disaster");
    Path directory = cluster.directory(DamageCluster.GROUP);
    var recovery = new DisasterRecovery(new FileDisk(), new Prng(99), new DatabaseStub(), _ -> {});
    try {
      List<Report> reports = new ArrayList<>();
      for (Machine machine : machines) {
        Path home = root.resolve(machine.id.value());
        copyOut(machine.disk, directory, home.resolve("log"));
        String text =
            recovery.report(
                home.resolve("log"),
                databaseOption(home),
                List.of(),
                List.of(),
                null,
                null,
                null,
                null);
        reports.add(ReportFormat.decode("report", text));
      }
      Set<NodeId> lost =
          cluster.machines.stream()
              .filter(one -> !machines.contains(one))
              .map(one -> one.id)
              .collect(toSet());
      Plan plan =
          DisasterPlanner.plan(
              reports,
              new Choices(groups, lost, acceptedLosses, Set.of(), 0, List.of(), null, stopBefore));
      for (Machine machine : plan.refusals().isEmpty() ? machines : List.<Machine>of()) {
        recovery.apply(PlanFormat.encode(plan), machine.id, false);
        deleteContent(machine.disk, directory);
        copyIn(root.resolve(machine.id.value()).resolve("log"), machine.disk.process(), directory);
        for (Decision decision : plan.decisions()) {
          if (decision instanceof Decision.Replace replace
              && replace.recipe().end().node().equals(machine.id)) {
            survivor = machine;
          }
        }
      }
      return PlanText.of(plan).replaceAll(" +", " ");
    } finally {
      FileTrees.delete(new FileDisk(), root);
    }
  }

  private String databaseOption(Path home) throws IOException {
    if (database == null) {
      return "none";
    }
    Path own = Files.createDirectories(home.resolve("db").resolve(DamageCluster.GROUP.value()));
    Files.writeString(own.resolve("rows"), "rows");
    return cluster.layout == DamageCluster.Layout.HOST_DIRECTORY
        ? home + "/db/{group}"
        : own.toString();
  }

  private static void copyOut(SimulatedDisk disk, Path from, Path to) throws IOException {
    if (disk.fileAt(from) != null) {
      Files.write(to, WholeFile.read(disk.process(), from, Integer.MAX_VALUE));
      return;
    }
    Files.createDirectories(to);
    for (String name : disk.list(from)) {
      copyOut(disk, from.resolve(name), to.resolve(name));
    }
  }

  private static void deleteContent(SimulatedDisk disk, Path directory) throws IOException {
    for (String name : disk.list(directory)) {
      if (disk.fileAt(directory.resolve(name)) == null) {
        deleteContent(disk, directory.resolve(name));
      }
      disk.process().delete(directory.resolve(name));
    }
    disk.process().syncDirectory(directory);
  }

  private static void copyIn(Path from, Disk disk, Path to) throws IOException {
    disk.createDirectories(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.sorted().toList()) {
        String name = file.getFileName().toString();
        if (name.matches("disaster\\+.*|LOCK|owner")) {
          continue;
        }
        if (Files.isDirectory(file)) {
          copyIn(file, disk, to.resolve(name));
        } else {
          WholeFile.write(disk, to.resolve(name), Files.readAllBytes(file));
        }
      }
    }
    disk.syncDirectory(to);
  }

  /// Stands for a simulated database, which has no files.
  private final class DatabaseStub implements ToolProvider {
    @Override
    public String name() {
      return "the simulated database";
    }

    @Override
    public int run(PrintWriter out, PrintWriter err, String... args) {
      out.println("bowline-database-1 " + database);
      return 0;
    }
  }
}
