package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.ReadErrors;
import io.bowline.raft.storage.directory.disaster.Decision.Replace;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.host.LogStore;
import io.bowline.raft.storage.group.IdentityFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Gives [DisasterRecovery] access to log directories.
final class DisasterLogStore implements LogStore {
  /// Stored in the fence, and compared by later releases, so the text must not change.
  private static final String COMMAND = "bowline disaster apply of plan ";

  private static final Pattern FENCE = Pattern.compile("a " + COMMAND + "([0-9a-f]{8}) .*");

  private final Disk locking;

  /// Grants every lock, because the caller already holds the one that counts.
  private final Disk disk;

  private final RandomGenerator random;
  private final Consumer<String> progress;

  DisasterLogStore(Disk disk, RandomGenerator random, Consumer<String> progress) {
    this.locking = disk;
    this.random = random;
    this.progress = progress;
    this.disk =
        new ForwardingDisk(disk) {
          @Override
          public Closeable lock(Path file, String holder) {
            return () -> {};
          }
        };
  }

  @Override
  public Closeable lock(Path directory) throws IOException {
    return OfflineDirectory.lock(locking, directory, "bowline disaster");
  }

  @Override
  public Logs read(Path directory, Owner given) throws IOException {
    return StoppedLogs.read(disk, directory, given, fencingPlan(directory) != null);
  }

  /// Uses a group's identity file in both layouts, because that of a host directory has no fence. A
  /// node takes neither a fence nor the other layout's file for corruption, and so starts no
  /// rebuild.
  @Override
  public void fence(Directory directory, String planCode) throws IOException {
    Identity placeholder =
        Identity.begun(
            directory.cluster(),
            Objects.requireNonNullElse(directory.group(), GroupId.of("host-directory")),
            directory.node(),
            new Incarnation(0, 1),
            Membership.of(Member.voter(directory.node(), directory.address())),
            Founding.JOINING,
            0);
    new DirectoryCreator(disk, Path.of(directory.path()), COMMAND + planCode).begin(placeholder);
  }

  @Override
  public @Nullable String fencingPlan(Path directory) throws IOException {
    Path file = directory.resolve(IdentityFile.NAME);
    try {
      String fence = disk.exists(file) ? IdentityFile.read(disk, file).fence() : null;
      Matcher match = FENCE.matcher(String.valueOf(fence));
      return match.matches() ? match.group(1) : null;
    } catch (IOException hostOrCorrupt) {
      ReadErrors.requireDamage(hostOrCorrupt);
      return null;
    }
  }

  @Override
  public void checkAddress(Replace decision) {
    var _ = DisasterBuilder.restoreOptions(decision);
  }

  @Override
  public Builder create(Directory directory, Path target, Path old, Set<GroupId> kept)
      throws IOException {
    return new DisasterBuilder(disk, random, progress, directory, target).keep(old, kept);
  }
}
