package io.bowline.raft;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.database.DatabaseProgram;
import io.bowline.raft.storage.common.FileTrees;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/// Opens a custom [DurableState] for `bowline disaster`. Opening a database can change its files,
/// so the factory receives a temporary copy.
record CopiedDatabaseOpener(StateMachineFactory<?, ?> factory) implements DatabaseProgram.Opener {
  @Override
  public void read(Path database, DatabaseProgram.Reader reader) throws Exception {
    Disk disk = FileDisk.forReading();
    // No group ID contains a plus sign, and the file keeps its name.
    Path folder = database.resolveSibling("+copy");
    Path copy = folder.resolve(database.getFileName());
    FileTrees.delete(disk, folder);
    try (Closeable _ = () -> FileTrees.delete(disk, folder)) {
      disk.createDirectories(folder);
      FileTrees.copy(disk, database.toRealPath(), copy);
      StateMachine<?, ?> machine = factory.open(copy);
      try (var _ = machine instanceof AutoCloseable closeable ? closeable : null) {
        if (!(machine instanceof DurableState state)) {
          throw new IllegalArgumentException("the factory must return a DurableState");
        }
        List<StateRecord> records = state.stored();
        requireNothingOmitted(disk, database, copy);
        reader.read(
            records,
            () -> StateMachineAdapter.adapt(state, state.snapshot(), "Snapshottable.snapshot"));
      }
    }
  }

  /// Each file that the open copy has created beside itself is part of the original too.
  private static void requireNothingOmitted(Disk disk, Path database, Path copy)
      throws IOException {
    for (String name : disk.list(Objects.requireNonNull(copy.getParent()))) {
      Path original = database.resolveSibling(name);
      if (!original.equals(database) && FileTrees.bytes(disk, original) > 0) {
        throw new IllegalArgumentException(
            "%s belongs to the database %s, but a plan would leave it behind: see docs/operations/recover.md#a-database-of-your-own"
                .formatted(original, database));
      }
    }
  }

  @Override
  public boolean omitsRecords() {
    return false;
  }
}
