package io.bowline.raft.storage.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.logging.ControlCharacters;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.offline.SalvagedLog;
import io.bowline.raft.storage.shared.offline.SalvagedReplica;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Reads the intact data of a corrupt host directory, and copies it into the new directory of a
/// plan. A corrupt block may have held any group's vote or acknowledged entries, so no replica
/// keeps its incarnation. Each waits to be added again, as after a [Renewal].
///
/// Not thread-safe; calls block on disk I/O.
final class HostSalvage {
  private static final int MAX_GAP_LINES = 20;

  private final Disk disk;
  private final SalvagedLog log;
  private final DestroyJournal destroys;
  private final Map<GroupId, GroupSalvage> groups = new TreeMap<>();

  /// What was lost, with one fact on each line. [SalvageRecords] reads it.
  private final StringBuilder text = new StringBuilder();

  /// Reads the whole log and each group's newest snapshots.
  ///
  /// @param cluster like `node`, needed only if the directory's identity file is corrupt
  /// @throws IllegalArgumentException if the cluster and node are needed, but missing or wrong
  HostSalvage(Disk disk, Path source, @Nullable ClusterId cluster, @Nullable NodeId node)
      throws IOException {
    this.disk = disk;
    this.log = SalvagedLog.read(disk, source, cluster, node);
    this.destroys = new DestroyJournal(disk, source);
    line("salvages", "node " + log.node() + ", cluster " + log.cluster());
    List<String> gaps = log.gaps();
    gaps.stream().limit(MAX_GAP_LINES).forEach(gap -> line("unreadable", gap));
    if (gaps.size() > MAX_GAP_LINES) {
      line("unreadable", gaps.size() - MAX_GAP_LINES + " more ranges");
    }
    if (!gaps.isEmpty() && !log.listsEveryGroup()) {
      line("warning", "a group may be missing below, or listed although it was destroyed");
    }
    for (SalvagedReplica replica : log.replicas()) {
      add(replica);
    }
    groups.forEach((id, group) -> line("group", id + " " + group.describe()));
  }

  private void add(SalvagedReplica replica) throws IOException {
    GroupSalvage group = GroupSalvage.of(disk, log, replica, destroys);
    String problem = null;
    if (log.listsEveryGroup() && !replica.isListed() && replica.mayHaveHeldMore()) {
      problem = "the directory lists it as destroyed or not yet created";
    } else if (group == null) {
      problem = "its identity record is lost and no snapshot can replace it";
    } else if (groups.putIfAbsent(group.id(), group) != null) {
      problem = "a later replica of group " + group.id() + " replaced it";
    }
    if (problem != null) {
      line("omits", replica.name() + ", because " + problem);
    }
  }

  private void line(String label, String fact) {
    text.append(String.format(Locale.ROOT, "%-12s %s\n", label, ControlCharacters.escape(fact)));
  }

  String text() {
    return text.toString();
  }

  Collection<GroupSalvage> groups() {
    return groups.values();
  }

  /// Durably writes the given groups, and `salvaged-CODE.txt`, into an empty directory.
  void writeTo(Path target, Set<GroupId> kept, RandomGenerator random) throws IOException {
    try (SharedLogEditor editor =
        SharedLogEditor.open(disk, target, log.cluster(), log.node(), random)) {
      for (GroupSalvage group : groups.values()) {
        if (kept.contains(group.id())) {
          group.install(editor, random);
        }
      }
    }
    // The application must still be told to delete the data of destroyed groups.
    DestroyJournal pending = new DestroyJournal(disk, target);
    for (GroupId group : destroys.groups()) {
      pending.begin(group, Incarnation.draw(random));
    }
    byte[] bytes = text().getBytes(UTF_8);
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    String code = HexFormat.of().toHexDigits((int) crc.getValue());
    WholeFile.write(disk, target.resolve("salvaged-" + code + ".txt"), bytes);
    disk.syncDirectory(target);
  }
}
