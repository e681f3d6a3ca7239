package io.bowline.raft.systemtests.disaster;

import io.bowline.raft.systemtests.disaster.Rows.Row;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The files of a stopped cluster, before any damage, and the truth about them.
///
/// @param root never changes, because each [Disaster] works on a copy
/// @param writes the committed writes of each group, in order
/// @param changingGroups those whose last entry is a change of voters that has not committed
/// @param steps what happened, for the report of a failure
record History(
    Topology topology,
    Path root,
    Map<String, List<Row>> writes,
    List<Backup> backups,
    Set<String> changingGroups,
    List<String> steps) {

  /// A backup, or an archived one. Its path is relative to the root.
  record Backup(String group, Path file, long index) {}
}
