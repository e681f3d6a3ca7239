package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.Identity.Starts;
import io.bowline.raft.storage.shared.HostStarts;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Ages a stopped directory of either layout, as a release without the boots file would.
public final class ManyStarts {
  private ManyStarts() {}

  /// Adds starts to the history in the identity file.
  public static void add(Path directory, long count) throws IOException {
    Disk disk = new FileDisk();
    if (SharedLogInspection.isHostDirectory(disk, directory)) {
      HostStarts.update(disk, directory, starts -> plus(starts, count));
      return;
    }
    Identity old = DirectoryInspector.identityOf(directory);
    OfflineDirectory.replaceIdentity(
        disk,
        directory,
        new Identity(
            old.cluster(),
            old.group(),
            old.node(),
            old.incarnation(),
            old.before(),
            old.list(),
            old.founding(),
            plus(old.starts(), count),
            old.past(),
            old.fence()));
  }

  private static Starts plus(Starts starts, long count) {
    List<Long> all =
        Stream.concat(
                starts.nonces().stream(), LongStream.range(0, Math.min(count, Starts.KEPT)).boxed())
            .toList();
    return new Starts(
        starts.counter() + count, all.subList(Math.max(0, all.size() - Starts.KEPT), all.size()));
  }
}
