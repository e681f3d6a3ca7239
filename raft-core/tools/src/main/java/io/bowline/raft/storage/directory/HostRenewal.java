package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.DirectoryOwner;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Performs a [Renewal] for the groups in a stopped host's directory.
///
/// Each group is changed atomically, and a refused group does not stop the others. After a crash or
/// an error, repeat the call. It needs free space for a copy of the selected groups' entries and of
/// one group's snapshots. Calls block on disk I/O.
public final class HostRenewal {
  private HostRenewal() {}

  /// The result for one group.
  ///
  /// @param refusal why the group was left unchanged, or null if it was not refused
  /// @param text the explanation of the refusal, or a line that describes the new replica
  public record GroupResult(GroupId group, @Nullable Reason refusal, String text) {}

  /// Gives each selected replica a new incarnation and keeps its log, so that a leader can add it
  /// again. Unless the groups are named, a working replica that its group's quorum needs is
  /// refused.
  ///
  /// @param groups the groups to renew; empty for all groups
  /// @param random generates the incarnations, which must be unique
  /// @param progress receives each group's result as soon as it is known
  /// @throws DirectoryRefusedException if the directory is in use, is not a host directory, or
  ///   lacks a named group
  /// @throws IOException if I/O fails or the shared log is corrupt
  public static List<GroupResult> renew(
      Disk disk,
      Path directory,
      List<GroupId> groups,
      RandomGenerator random,
      Consumer<GroupResult> progress)
      throws IOException {
    OfflineDirectory.lockHost(disk, directory).close();
    try (var _ = DirectoryOwner.keep(disk, directory);
        SharedLogEditor editor = SharedLogEditor.open(disk, directory, random)) {
      SharedLogInspection log = editor.view();
      for (GroupId group : groups) {
        if (!log.contains(group)) {
          throw new DirectoryRefusedException(Reason.NO_DIRECTORY, StoredGroup.noSuchGroup(group));
        }
      }
      List<GroupResult> results = new ArrayList<>();
      for (GroupId group : groups.isEmpty() ? log.groups() : groups) {
        StoppedReplica replica = StoppedReplica.of(disk, log, log.group(group), false);
        try {
          results.add(
              new GroupResult(group, null, renew(editor, replica, !groups.isEmpty(), random)));
        } catch (DirectoryRefusedException e) {
          results.add(new GroupResult(group, e.reason(), String.valueOf(e.getMessage())));
        }
        progress.accept(results.getLast());
      }
      return results;
    }
  }

  private static String renew(
      SharedLogEditor editor, StoppedReplica replica, boolean isNamed, RandomGenerator random)
      throws IOException {
    Identity old = replica.identity();
    RecoverableState state = replica.survivor().state();
    Identity next = Renewal.identity(name(old), old, state, editor.newIncarnation(), random);
    if (!isNamed) {
      requireNotNeededForQuorum(old, state);
    }
    replica.installIn(
        editor,
        next,
        new Ballot(state.highestTerm(), null),
        state.last().index(),
        EntryBatch.EMPTY);
    return name(old)
        + " has the new incarnation "
        + next.incarnation()
        + " and keeps its entries up to "
        + state.last()
        + "\n";
  }

  /// Such a replica could never be added again, because its group could elect no leader.
  private static void requireNotNeededForQuorum(Identity old, RecoverableState state)
      throws DirectoryRefusedException {
    List<Member> voters =
        state.latestMembership(old).members().stream()
            .filter(member -> member.role().votesIncoming())
            .toList();
    Peer self = new Peer(old.node(), old.incarnation());
    if (!old.fenced() && voters.size() == 2 && voters.stream().anyMatch(one -> one.is(self))) {
      throw new DirectoryRefusedException(
          Reason.ONLY_VOTER,
          name(old)
              + " has two voters, so it would have no majority without this replica. To renew it"
              + " anyway, name it with --group");
    }
  }

  private static String name(Identity replica) {
    return "group '" + replica.group() + "'";
  }
}
