package io.bowline.raft.storage.directory;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toCollection;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.EmptyDirectoryCheck;
import io.bowline.raft.storage.common.LostReplica;
import io.bowline.raft.storage.common.ReadErrorRecorder;
import io.bowline.raft.storage.common.ReadErrors;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Report;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import io.bowline.raft.storage.directory.disaster.host.LogStore;
import io.bowline.raft.storage.directory.disaster.host.LogStore.Owner;
import io.bowline.raft.storage.directory.rebuild.UnfinishedRebuild;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.group.PeersFile;
import io.bowline.raft.storage.group.TermVoteFile;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.ReplicaList;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.ReplicaMarks;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The replicas in a stopped directory of either layout, however damaged it is. A corrupt host
/// directory is read as a salvage would read it. Writes nothing.
final class StoppedLogs implements LogStore.Logs {
  private final Disk disk;
  private final Path path;
  private final List<Path> setAside;
  private final Set<GroupId> rebuiltGroups;
  private final Map<GroupId, StoppedReplica> replicas = new TreeMap<>();
  private final Map<Long, BootId> peerStarts = new TreeMap<>();
  private final Set<GroupId> destroying = new TreeSet<>();

  /// The groups that a corrupt or salvaged directory lists, whether or not their logs can be read.
  private final Set<GroupId> listed = new TreeSet<>();

  private Owner owner = Owner.UNKNOWN;
  private Identity.@Nullable Starts starts;
  private @Nullable HostSalvage salvage;
  private @Nullable String problem;

  /// The marks whose replica is unreadable.
  private final List<ReplicaMarks> strayMarks = new ArrayList<>();

  /// Reads a directory. An I/O error fails the call, unless a salvage has kept all readable
  /// entries.
  ///
  /// @param isFenced whether a plan has fenced the directory, so that it holds no old log
  static StoppedLogs read(Disk disk, Path path, Owner given, boolean isFenced) throws IOException {
    ReadErrorRecorder recorder = new ReadErrorRecorder(disk);
    try {
      // Only a listing reveals a file whose inode is unreadable.
      recorder.list(path);
      recorder.list(path.resolve(SnapshotFiles.DIRECTORY));
      StoppedLogs logs = new StoppedLogs(recorder, path, given, isFenced);
      if (!logs.isSalvagedWhole()) {
        recorder.requireNoError();
      }
      return logs;
    } catch (IOException e) {
      recorder.requireNoError(); // That error names its file and the remedy.
      throw e;
    }
  }

  private boolean isSalvagedWhole() {
    return salvage != null
        && replicas.keySet().containsAll(listed)
        && replicas.values().stream()
            .map(replica -> replica.survivor().state())
            .allMatch(state -> state.lastSeen() <= state.last().index());
  }

  private StoppedLogs(Disk disk, Path path, Owner given, boolean isFenced) throws IOException {
    this.disk = disk;
    this.path = path;
    RebuildJournal journal = new RebuildJournal(disk, path);
    this.setAside = UnfinishedRebuild.paths(disk, path);
    this.rebuiltGroups =
        journal.replicas().stream().map(LostReplica::group).collect(toCollection(TreeSet::new));
    if (isFenced || journal.phase() == RebuildJournal.Phase.CREATING) {
      return;
    }
    OfflineDirectory.requireNoRebuild(disk, path);
    List<String> data = EmptyDirectoryCheck.findData(disk, path);
    if (data.isEmpty()) {
      return;
    }
    boolean isHost = isHostDirectory(data, given);
    owner = new Owner(null, null, null, null, isHost);
    try {
      if (isHost) {
        readHost(given);
        addSalvageLosses();
      } else {
        readOwn();
      }
    } catch (IOException e) {
      if (e instanceof DirectoryRefusedException refusal && refusal.reason() == Reason.RUNNING) {
        throw e;
      }
      problem = ReadErrors.describeDamage(path, e);
    }
    if (problem != null) {
      findStrayMarkers();
    }
  }

  /// The identity file may be corrupt or missing, so the other files count too.
  private boolean isHostDirectory(List<String> data, Owner given) throws IOException {
    return SharedLogInspection.isHostDirectory(disk, path)
        || disk.exists(path.resolve("replicas"))
        || (given.group() == null
            && data.contains(GroupStorageProvider.LOG)
            && !data.contains(TermVoteFile.NAME)
            && !data.contains(PeersFile.NAME));
  }

  private void readOwn() throws IOException {
    try (OfflineDirectory own = OfflineDirectory.open(disk, path, "disaster")) {
      Identity identity = own.identity;
      owner = new Owner(identity.cluster(), identity.node(), identity.group(), null, false);
      starts = identity.starts();
      RecoverableState state = RecoverableState.of(own);
      boolean hasPeers = readPeers(identity);
      Survivor survivor = new Survivor(identity, state, false);
      Path snapshots = path.resolve(SnapshotFiles.DIRECTORY);
      add(StoppedReplica.of(survivor, snapshots, null, hasPeers && state.ballot() != null));
      problem = state.damage() == null ? null : path + " is damaged: " + state.damage();
    }
  }

  private boolean readPeers(Identity identity) throws IOException {
    try {
      PeersFile.read(disk, path.resolve(PeersFile.NAME), identity)
          .forEach((peer, start) -> peerStarts.put(peer.high(), start));
      return true;
    } catch (IOException e) {
      ReadErrors.requireDamage(e);
      return false;
    }
  }

  private void readHost(Owner given) throws IOException {
    destroying.addAll(new DestroyJournal(disk, path).groups());
    SharedLogInspection log;
    try {
      SharedLogManifest manifest = SharedLogManifest.read(disk, path);
      owner = new Owner(manifest.cluster(), manifest.node(), null, null, true);
      starts = manifest.starts();
      log = SharedLogInspection.open(disk, path);
    } catch (IOException e) {
      problem = ReadErrors.describeDamage(path, e);
      listed.addAll(new ReplicaList(disk, path).replicas().values());
      Owner known = owner.or(given);
      readCorruptHost(known.cluster(), known.node());
      return;
    }
    log.peerBootIds().forEach((peer, start) -> peerStarts.put(peer.high(), start));
    for (GroupId id : log.groups()) {
      StoredGroup group = log.group(id);
      if (!SharedLogEditor.isUnfinished(group.identity())) {
        add(StoppedReplica.of(disk, log, group, destroying.contains(id)));
      }
    }
  }

  /// Marks the logs that an earlier salvage has shortened, unless they have grown since.
  private void addSalvageLosses() throws IOException {
    SalvageRecords.shortenedLogs(disk, path)
        .forEach((group, kept) -> {
          StoppedReplica replica = replicas.get(group);
          if (replica == null) {
            if (kept == 0) {
              listed.add(group);
            }
          } else if (replica.survivor().last().index() <= kept + 1) {
            // A recovery has appended one entry.
            replicas.put(group, replica.with(Flag.OPEN_ENDED));
          }
        });
  }

  private void readCorruptHost(@Nullable ClusterId cluster, @Nullable NodeId node)
      throws IOException {
    requireStillCorrupt();
    HostSalvage plan = new HostSalvage(disk, path, cluster, node);
    for (GroupSalvage group : plan.groups()) {
      add(group.asStoppedReplica());
    }
    salvage = plan;
  }

  /// After a read error that does not recur, a salvage would replace an intact directory.
  private void requireStillCorrupt() throws IOException {
    try {
      SharedLogInspection.open(disk, path);
    } catch (IOException e) {
      ReadErrors.requireDamage(e);
      return;
    }
    throw new IOException("a read of " + path + " failed once: repeat the command");
  }

  private void add(StoppedReplica replica) {
    replicas.put(replica.identity().group(), replica);
  }

  private void findStrayMarkers() throws IOException {
    Path snapshots = path.resolve(SnapshotFiles.DIRECTORY);
    List<Path> folders = new ArrayList<>(List.of(snapshots));
    disk.list(snapshots).forEach(name -> folders.add(snapshots.resolve(name)));
    replicas.values().forEach(replica -> folders.remove(replica.snapshots()));
    for (Path folder : folders) {
      strayMarks.add(new SnapshotFiles(disk, folder, 0).marks());
    }
  }

  /// Returns the replica of a group that the report lists.
  StoppedReplica replica(GroupId group) throws IOException {
    StoppedReplica replica = replicas.get(group);
    if (replica == null) {
      throw new IOException(path + " has lost the log of group " + group + " since its report");
    }
    return replica;
  }

  /// Returns the plan to salvage this directory, or null unless it is a corrupt host directory.
  @Nullable HostSalvage salvage() {
    return salvage;
  }

  /// Takes the address that most replicas have, because a lagging one may have an old address.
  @Override
  public Owner owner() {
    String address =
        replicas.values().stream()
            .collect(groupingBy(StoppedReplica::address, TreeMap::new, counting()))
            .entrySet()
            .stream()
            .max(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey)
            .orElse(null);
    return owner.or(new Owner(null, null, null, address, null));
  }

  @Override
  public List<Path> setAside() {
    return setAside;
  }

  @Override
  public Set<GroupId> rebuiltGroups() {
    return rebuiltGroups;
  }

  @Override
  public boolean isRestoring(GroupId group) {
    StoppedReplica replica = replicas.get(group);
    return replica == null
        ? strayMarks.stream().anyMatch(ReplicaMarks::isRestoring)
        : replica.marks().isRestoring();
  }

  @Override
  public boolean isOutvoted(FoundingId bootstrapId) {
    return Stream.concat(strayMarks.stream(), replicas.values().stream().map(StoppedReplica::marks))
        .anyMatch(marks -> marks.outvotedIndex(bootstrapId) > 0);
  }

  @Override
  public boolean isDestroying(GroupId group) {
    return destroying.contains(group);
  }

  @Override
  public Report describe(Directory directory, Set<Flag> place, List<Replacement> replacements) {
    Map<GroupId, List<Replacement>> byGroup =
        replacements.stream().collect(groupingBy(Replacement::group));
    Set<Flag> common = new TreeSet<>(place);
    // The replicas of a host directory share one log, so they all may have lost its end.
    if (replicas.values().stream().anyMatch(StoppedReplica::endsBeforeItsSnapshot)) {
      common.add(Flag.OPEN_ENDED);
    }
    List<Source> sources = new ArrayList<>();
    replicas.forEach((group, replica) ->
        sources.add(
            replica.describe(directory, path, common, byGroup.getOrDefault(group, List.of()))));
    Set<GroupId> unreadable = new TreeSet<>(listed);
    if (problem != null && directory.group() != null) {
      unreadable.add(Objects.requireNonNull(directory.group()));
    }
    unreadable.removeAll(replicas.keySet());
    Set<Flag> flags = EnumSet.of(Flag.UNREADABLE);
    flags.addAll(place);
    for (GroupId group : unreadable) {
      sources.add(Source.blank(Kind.LOG, directory, group, path.toString(), flags));
    }
    return new Report(
        directory,
        problem != null && directory.group() == null,
        starts,
        peerStarts,
        sources,
        List.of(),
        problem == null ? List.of() : List.of(problem));
  }
}
