package io.bowline.raft.storage.directory.disaster.host;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.Decision.Replace;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Plan;
import io.bowline.raft.storage.directory.disaster.PlanFormat;
import io.bowline.raft.storage.directory.disaster.Recipe;
import io.bowline.raft.storage.directory.disaster.Report;
import io.bowline.raft.storage.directory.disaster.SealedText;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import io.bowline.raft.storage.directory.disaster.host.LogStore.Owner;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Applies a plan to all directories of one node. It locks and checks every directory before it
/// changes any. It then fences them all before it moves a file, because they may share databases,
/// and a directory that is not fenced yet must still match its report.
public record PlanApplier(
    Disk disk, LogStore logs, DatabaseClient databases, Consumer<String> progress) {
  /// Covers the new directory's metadata, its disk reserve, and the padding of its log.
  private static final long MARGIN_BYTES = 16 << 20;

  /// Returns one line for each directory.
  ///
  /// @throws IllegalArgumentException if the plan is refused, which changes nothing
  public List<String> apply(String text, NodeId node, boolean isDryRun) throws IOException {
    Plan plan = PlanFormat.decode(text);
    String code = SealedText.checksumOf(text);
    List<DirectoryApplier> all =
        plan.reports().stream()
            .filter(report -> report.directory().node().equals(node))
            .map(
                report -> new DirectoryApplier(disk, logs, databases, progress, report, plan, code))
            .toList();
    if (all.isEmpty()) {
      throw new IllegalArgumentException(
          node + " has no report in this plan: check --node, or add its report and plan again");
    }
    List<Closeable> locks = new ArrayList<>();
    try {
      for (DirectoryApplier one : all) {
        new DirectoryResolver(disk, one.folder().directory()).requireLogDirectory();
        locks.add(logs.lock(one.folder().directory()));
      }
      List<String> results = new ArrayList<>();
      boolean isRepeated = false;
      for (DirectoryApplier one : all) {
        isRepeated |= one.isBegun();
      }
      for (DirectoryApplier one : all) {
        // A directory that stays as it is may share databases that another one has since moved.
        if (!isRepeated || one.changesFiles()) {
          check(one);
        }
        results.add(one.describe());
      }
      if (!isDryRun) {
        change(all, text);
      }
      return results;
    } finally {
      for (Closeable lock : locks) {
        lock.close();
      }
    }
  }

  private static void change(List<DirectoryApplier> all, String plan) throws IOException {
    List<Closeable> owners = all.stream().map(DirectoryApplier::keepOwner).toList();
    try {
      for (DirectoryApplier one : all) {
        one.begin(plan);
      }
      for (DirectoryApplier one : all) {
        one.finish();
      }
    } catch (IOException | IllegalArgumentException e) {
      // Files have changed, so this must not look like a refusal.
      throw new IOException(
          e.getMessage() + ". The plan is unfinished: remove the cause, and apply it again", e);
    } finally {
      for (Closeable owner : owners) {
        owner.close();
      }
    }
  }

  private void check(DirectoryApplier applier) throws IOException {
    Directory directory = applier.report().directory();
    ApplyFolder folder = applier.folder();
    if (applier.isBegun()) {
      new DirectoryResolver(disk, folder.directory())
          .requireOwner(Owner.of(folder.readSummary().owner()), Owner.of(directory));
      requireNoLaterPlan(folder);
    } else {
      requireUnchanged(applier.report(), folder.directory());
    }
    if (!folder.isBuilt()) {
      for (Replace decision : applier.builds()) {
        logs.checkAddress(decision);
        requireState(decision.recipe(), folder);
      }
    }
    if (!applier.isBegun() && applier.changesFiles()) {
      requireSpace(applier);
    }
  }

  private void requireNoLaterPlan(ApplyFolder folder) throws IOException {
    for (ApplyFolder other : ApplyFolder.findAll(disk, folder.directory())) {
      if (other.readSummary().earlierPlans().contains(folder.code())) {
        throw new IllegalArgumentException(
            "this plan is outdated: apply the later one, " + other.path().resolve("plan"));
      }
    }
  }

  private void requireUnchanged(Report before, Path path) throws IOException {
    Report now =
        new Reporter(disk, logs, databases, progress, path).reportAgain(before.directory());
    if (!Objects.equals(now.starts(), before.starts())
        || now.needsSalvage() != before.needsSalvage()
        || !comparableSources(now).equals(comparableSources(before))) {
      throw new IllegalArgumentException(
          path
              + " or its databases have changed since their report, as after a start. Report every"
              + " host again, make a new plan, and apply that on all of them. If the new group already"
              + " runs, see docs/operations/recover.md#a-host-missed-the-plan instead");
    }
  }

  /// The plan may come from an earlier release.
  private static Set<Source> comparableSources(Report report) {
    return report.sources().stream()
        .filter(one -> one.kind() == Kind.LOG || one.kind() == Kind.DATABASE)
        .map(Source::comparable)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /// Verifies a backup, an archive, or the copy of another host's database.
  private void requireState(Recipe recipe, ApplyFolder folder) throws IOException {
    Source state = recipe.state();
    Recipe.Transfer transfer = recipe.transfer();
    if (state == null || (state.kind() == Kind.DATABASE && transfer == null)) {
      return;
    }
    Path path = DirectoryApplier.pathOfState(recipe);
    if (disk.exists(path) && isSame(state, path)) {
      return;
    }
    if (transfer == null) {
      throw new IllegalArgumentException(
          state + " is missing or has changed: put it back, or report every host and plan again");
    }
    String moved =
        state.kind() == Kind.DATABASE && state.isInPlace()
            ? ". If %s has applied the plan, the database is now in %s"
                .formatted(
                    state.node(),
                    new DatabaseFolders(disk, state.directory())
                        .movedBy(folder.code())
                        .resolve(state.group().value()))
            : "";
    throw new IllegalArgumentException(
        "%s is not a copy of %s. First copy %s:%s to that path%s"
            .formatted(transfer.to(), state, state.node(), transfer.from(), moved));
  }

  private boolean isSame(Source state, Path path) throws IOException {
    Directory owner = state.directory();
    BackupReader reader = new BackupReader(owner, progress, progress);
    Source found =
        switch (state.kind()) {
          case DATABASE ->
              databases
                  .describe(List.of(path))
                  .getFirst()
                  .toSource(owner, state.group(), Set.of(), false);
          case ARCHIVE -> reader.readArchive(Objects.requireNonNull(path.getParent())).getFirst();
          default -> reader.readBackup(state.group(), path);
        };
    return Objects.equals(found.bootstrapId(), state.bootstrapId())
        && found.last().equals(state.last())
        && found.path().equals(path.toString());
  }

  /// The new directory holds at most a copy of each log that it uses, and a snapshot of each state.
  /// A restore briefly needs two more copies of its state.
  private void requireSpace(DirectoryApplier applier) throws IOException {
    Path directory = applier.folder().directory();
    long bytes = MARGIN_BYTES;
    long largestState = 0;
    Set<String> usedLogs = new LinkedHashSet<>();
    for (Replace decision : applier.builds()) {
      Recipe recipe = decision.recipe();
      if (recipe.end().kind() == Kind.LOG && usedLogs.add(recipe.end().path())) {
        bytes += ApplyFolder.bytesOfLog(disk, Path.of(recipe.end().path()));
      }
      long state = recipe.isRecovery() ? 0 : Objects.requireNonNull(recipe.state()).bytes();
      bytes += state;
      largestState = Math.max(largestState, state);
    }
    bytes += 2 * largestState;
    bytes += applier.keptGroups().isEmpty() ? 0 : ApplyFolder.bytesOfLog(disk, directory);
    long free = disk.usableBytes(directory);
    if (free < bytes) {
      throw new IllegalArgumentException(
          "the plan needs %s MiB in %s, but its volume has %s MiB free: enlarge it, or free space"
              .formatted((bytes >> 20) + 1, directory, free >> 20));
    }
  }
}
