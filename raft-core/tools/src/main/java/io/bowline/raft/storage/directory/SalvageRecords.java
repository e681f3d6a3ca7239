package io.bowline.raft.storage.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.GroupId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads the plans that [HostSalvage] leaves in a new directory. A salvaged log looks intact, so
/// they are the only evidence of the entries that it has lost.
final class SalvageRecords {
  private static final int MAX_BYTES = 64 << 20;
  private static final String GROUP = "([\\w.-]{1,63})";
  private static final Pattern SHORTENED =
      Pattern.compile("group +" + GROUP + " keeps entries up to (\\d{1,18})@\\d+ and (MAY )?LOSE");
  private static final Pattern OMITTED =
      Pattern.compile("omits +replica \\w+ of group " + GROUP + ", because its identity");

  private SalvageRecords() {}

  /// Returns the last kept index of each group that may have lost entries; 0 if it was omitted.
  static Map<GroupId, Long> shortenedLogs(Disk disk, Path directory) throws IOException {
    Map<GroupId, Long> kept = new TreeMap<>();
    for (String name : disk.list(directory)) {
      if (name.matches("salvaged-[0-9a-f]{8}\\.txt")) {
        String plan = new String(WholeFile.read(disk, directory.resolve(name), MAX_BYTES), UTF_8);
        for (Matcher line = OMITTED.matcher(plan); line.find(); ) {
          kept.putIfAbsent(GroupId.of(line.group(1)), 0L);
        }
        for (Matcher line = SHORTENED.matcher(plan); line.find(); ) {
          kept.merge(GroupId.of(line.group(1)), Long.valueOf(line.group(2)), Math::max);
        }
      }
    }
    return kept;
  }
}
