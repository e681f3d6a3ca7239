package io.bowline.raft.systemtests.disaster;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/// A real disk whose process is killed before a given change of a directory, or fsync of one.
///
/// A power cut would also undo unsynced changes. The disk therefore checks that there are none
/// whenever a rename declares a step of `apply` to be complete.
final class KilledDisk extends ForwardingDisk {
  static final class Killed extends Error {
    private static final long serialVersionUID = 1L;
  }

  private final Set<Path> unsynced = new HashSet<>();
  private final int survivedSteps;
  private int steps;

  KilledDisk(int survivedSteps) {
    super(new FileDisk());
    this.survivedSteps = survivedSteps;
  }

  int steps() {
    return steps;
  }

  private void step() {
    if (steps++ >= survivedSteps) {
      throw new Killed();
    }
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    step();
    super.createDirectories(directory);
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    step();
    unsynced.add(file.getParent());
    return new ForwardingDiskFile(super.create(file)) {
      @Override
      public void write(ByteBuffer source, long position) throws IOException {
        if (steps > survivedSteps) {
          throw new Killed();
        }
        unsynced.add(file);
        super.write(source, position);
      }

      @Override
      public void force() throws IOException {
        super.force();
        unsynced.remove(file);
      }

      @Override
      public void force(Completion done) {
        super.force(done);
        unsynced.remove(file);
      }
    };
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    step();
    if (to.endsWith("old") || to.endsWith("new") || from.endsWith("new/identity")) {
      // The disk reserve holds no data, and deleted files do not matter.
      unsynced.removeIf(path -> path.endsWith("reserve") || Files.notExists(path));
      assertThat(unsynced).as("unsynced before the rename to " + to).isEmpty();
    }
    super.rename(from, to);
    unsynced.add(to.getParent());
  }

  @Override
  public void delete(Path file) throws IOException {
    step();
    super.delete(file);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    step();
    super.syncDirectory(directory);
    unsynced.remove(directory);
  }
}
