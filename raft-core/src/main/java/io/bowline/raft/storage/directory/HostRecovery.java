package io.bowline.raft.storage.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StoredGroup;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.shared.DirectoryLock;
import io.bowline.raft.storage.shared.SharedLogEditor;
import io.bowline.raft.storage.shared.SharedLogEditor.NewLog;
import io.bowline.raft.storage.shared.SharedLogInspection;
import io.bowline.raft.storage.snapshot.SnapshotNames;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Performs {@link Recovery} and {@link Renewal} for the groups in a stopped host's directory.
 *
 * <p>Each group is changed atomically, and a refused group does not stop the others. After a crash
 * or an error, repeat the call. It needs free space for a copy of the selected groups' entries and
 * of one group's snapshots. Calls block on disk I/O.
 */
public final class HostRecovery {
  private HostRecovery() {}

  /**
   * The result for one group.
   *
   * @param refusal why the group was left unchanged, or null if it was not refused
   * @param text the explanation of the refusal, or a report with one fact per line
   */
  public record GroupResult(GroupId group, @Nullable Reason refusal, String text) {}

  /** An operation on one group, which returns its report. */
  private interface GroupOperation {
    String apply(StoredGroup group) throws IOException;
  }

  /** Describes what {@link #recover} would do with the same arguments, and changes nothing. */
  @SuppressWarnings("try") // the lock is held but never referenced
  public static List<GroupResult> plan(
      Disk disk,
      Path directory,
      List<GroupId> groups,
      RecoveryWish options,
      Consumer<GroupResult> progress)
      throws IOException {
    validate(groups, options);
    try (Closeable lock = lock(disk, directory)) {
      SharedLogInspection log = SharedLogInspection.open(disk, directory);
      Map<Path, SharedLogInspection> others = readOthers(disk, options);
      return forEach(
          log,
          groups,
          progress,
          group -> {
            RecoveryPlan plan = planFor(disk, log, group, options, others);
            return plan.isNeeded() ? plan.text() : notNeeded(group);
          });
    }
  }

  /**
   * Makes this node the only member of each selected group, and keeps each group's whole log. A
   * group whose only voter is already this replica is left alone.
   *
   * @param groups the groups that have permanently lost their majority; empty for all groups
   * @param options {@code others} names host directories; {@code givenUp} and {@code applied} need
   *     exactly one group; {@code dropsTail} is not supported
   * @param random generates the incarnations, which must be unique
   * @param progress receives each group's result as soon as it is known
   * @throws IllegalArgumentException if the options do not apply
   * @throws DirectoryRefusedException if a directory is in use or is not a host directory
   * @throws IOException if I/O fails or the shared log is corrupt
   */
  public static List<GroupResult> recover(
      Disk disk,
      Path directory,
      List<GroupId> groups,
      RecoveryWish options,
      RandomGenerator random,
      Consumer<GroupResult> progress)
      throws IOException {
    validate(groups, options);
    lock(disk, directory).close();
    Map<Path, SharedLogInspection> others = readOthers(disk, options);
    try (SharedLogEditor editor = SharedLogEditor.open(disk, directory, random)) {
      return forEach(
          editor.view(),
          groups,
          progress,
          group -> {
            RecoveryPlan plan = planFor(disk, editor.view(), group, options, others);
            if (!plan.isNeeded()) {
              return notNeeded(group);
            }
            Identity next = plan.identity(editor.newIncarnation(), random);
            String audit = plan.audit(next);
            Path temp = directory.resolve(Recovery.AUDIT_TEMP);
            WholeFile.write(disk, temp, audit.getBytes(UTF_8));
            RecoverableState state = plan.recoverable();
            EntryBatch entry = Recovery.soleMemberEntry(state, next, group.log().lastTime());
            replace(editor, group, state, next, Recovery.ballot(next), entry);
            WholeFile.publish(disk, temp, Recovery.auditFile(directory, next));
            return audit;
          });
    }
  }

  /**
   * Gives each selected replica a new incarnation and keeps its log, so that a leader can add it
   * again. The parameters and exceptions are those of {@link #recover}.
   */
  public static List<GroupResult> renew(
      Disk disk,
      Path directory,
      List<GroupId> groups,
      RandomGenerator random,
      Consumer<GroupResult> progress)
      throws IOException {
    lock(disk, directory).close();
    try (SharedLogEditor editor = SharedLogEditor.open(disk, directory, random)) {
      return forEach(
          editor.view(),
          groups,
          progress,
          group -> {
            Identity old = group.identity();
            RecoverableState state = RecoverableState.of(disk, editor.view(), group);
            Identity next =
                Renewal.identity(name(group), old, state, editor.newIncarnation(), random);
            replace(
                editor,
                group,
                state,
                next,
                new Ballot(state.highestTerm(), null),
                EntryBatch.EMPTY);
            return name(group)
                + " has the new incarnation "
                + next.incarnation()
                + " and keeps its entries up to "
                + state.last()
                + "\n";
          });
    }
  }

  private static void validate(List<GroupId> groups, RecoveryWish options) {
    if (options.dropsTail()) {
      throw new IllegalArgumentException(
          "--drop-tail needs a stored commit index, which a host directory does not have: omit it");
    }
    if (groups.size() != 1 && (options.givenUp() != null || options.applied() > 0)) {
      throw new IllegalArgumentException(
          "--give-up and --applied name log indexes of one group: select it with --group");
    }
  }

  private static Closeable lock(Disk disk, Path directory) throws IOException {
    if (!SharedLogInspection.isHostDirectory(disk, directory)) {
      throw new DirectoryRefusedException(
          Reason.NO_DIRECTORY, directory + " is not a host directory: check the path");
    }
    try {
      return DirectoryLock.acquire(disk, directory, "an offline command");
    } catch (IOException e) {
      throw OfflineDirectory.lockFailure(directory, e);
    }
  }

  @SuppressWarnings("try") // the lock is held but never referenced
  private static Map<Path, SharedLogInspection> readOthers(Disk disk, RecoveryWish options)
      throws IOException {
    Map<Path, SharedLogInspection> others = new LinkedHashMap<>();
    for (Path path : options.others()) {
      try (Closeable lock = lock(disk, path)) {
        others.put(path, SharedLogInspection.open(disk, path));
      }
    }
    return others;
  }

  private static List<GroupResult> forEach(
      SharedLogInspection log,
      List<GroupId> groups,
      Consumer<GroupResult> progress,
      GroupOperation operation)
      throws IOException {
    for (GroupId group : groups) {
      if (!log.contains(group)) {
        throw new DirectoryRefusedException(
            Reason.NO_DIRECTORY, HostLogInspector.noSuchGroup(group));
      }
    }
    List<GroupResult> results = new ArrayList<>();
    for (GroupId group : groups.isEmpty() ? log.groups() : groups) {
      GroupResult result;
      try {
        result = new GroupResult(group, null, operation.apply(log.group(group)));
      } catch (DirectoryRefusedException e) {
        result = new GroupResult(group, e.reason(), String.valueOf(e.getMessage()));
      }
      results.add(result);
      progress.accept(result);
    }
    return results;
  }

  private static RecoveryPlan planFor(
      Disk disk,
      SharedLogInspection log,
      StoredGroup group,
      RecoveryWish options,
      Map<Path, SharedLogInspection> others)
      throws IOException {
    GroupId id = group.identity().group();
    List<RecoveryPlan.Survivor> survivors = new ArrayList<>();
    for (Map.Entry<Path, SharedLogInspection> other : others.entrySet()) {
      if (other.getValue().contains(id)) {
        StoredGroup theirs = other.getValue().group(id);
        EntryId last = RecoverableState.of(disk, other.getValue(), theirs).last();
        survivors.add(new RecoveryPlan.Survivor(other.getKey(), theirs.identity(), last));
      }
    }
    return new RecoveryPlan(
        name(group), group.identity(), RecoverableState.of(disk, log, group), options, survivors);
  }

  /**
   * Replaces a replica by one with its newest intact snapshot, its entries and {@code appended}.
   */
  private static void replace(
      SharedLogEditor editor,
      StoredGroup old,
      RecoverableState state,
      Identity next,
      Ballot ballot,
      EntryBatch appended)
      throws IOException {
    SnapshotMeta snapshot = state.snapshot();
    if (snapshot != null) {
      Path snapshots = editor.view().snapshotDirectory(old.identity().incarnation());
      editor.copySnapshot(
          snapshots.resolve(SnapshotNames.name(snapshot.last())), next.incarnation());
    }
    // A log that does not extend the snapshot may conflict with it (durability.md rule D-i).
    EntryId before = state.last().equals(state.base()) ? state.base() : old.log().before();
    long time = snapshot == null ? 0 : snapshot.replicatedTime();
    editor.install(next, ballot, new NewLog(before, time, state.last().index(), appended));
  }

  private static String name(StoredGroup group) {
    return "group '" + group.identity().group() + "'";
  }

  private static String notNeeded(StoredGroup group) {
    return name(group) + " needs no recovery, because this replica is already its only voter\n";
  }
}
