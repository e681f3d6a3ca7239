package io.bowline.raft.examples.recipes;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DirectorySnapshot;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.Restoration;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;

/**
 * The state machine and the import of docs/guide/import.md. A command stores a note in a file that
 * is named after its log index, and a query returns the note of an index.
 */
final class NoteFiles implements StateMachine<String, String>, Snapshottable, Closeable {
  private final Closeable lock;
  private final Path live;
  private final Path copies;

  NoteFiles(Path scratch) throws IOException {
    // Without the lock, a second start by mistake would delete a running member's files.
    lock = new FileDisk().lock(Files.createDirectories(scratch).resolve("LOCK"), "notes");
    live = scratch.resolve("live");
    copies = scratch.resolve("copies");
    for (Path directory : List.of(live, copies)) {
      DirectorySnapshot.delete(directory); // Every start restores a snapshot, and replays the log.
      Files.createDirectory(directory);
    }
  }

  @Override
  public StateSnapshot snapshot() throws IOException {
    Path copy = Files.createTempDirectory(copies, null);
    try (var files = Files.newDirectoryStream(live)) {
      for (Path file : files) { // Hard links suffice, because no file changes in place.
        Files.createLink(copy.resolve(file.getFileName()), file);
      }
    }
    return DirectorySnapshot.ofTemporary(copy);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    DirectorySnapshot.delete(live);
    DirectorySnapshot.read(in, live);
  }

  @Override
  public void apply(CommittedBatch<String, String> batch) throws IOException {
    while (batch.next()) {
      String id = Long.toString(batch.index());
      Files.writeString(live.resolve(id), batch.command());
      batch.reply(id);
    }
  }

  @Override
  public String query(String id) throws IOException {
    Path file = live.resolve(Long.toString(Long.parseLong(id))); // Admits no other path.
    return Files.exists(file) ? Files.readString(file) : "";
  }

  /** Call after the node has closed. */
  @Override
  public void close() throws IOException {
    lock.close();
  }

  /** Runs once, on n1 only, before its node first starts. */
  static void importOnce(Path oldSnapshot, long lastIndex, String address, Path directory)
      throws IOException {
    var settings = GroupSettings.defaults().withLevels(3, 1); // Feature and application level.
    var options =
        new Restoration.Wish(
            ClusterId.of("shop"), GroupId.of("notes"), NodeId.of("n1"), address, settings);
    StateSnapshot state = DirectorySnapshot.of(oldSnapshot);
    Restoration.importState(
        state, lastIndex, new FileDisk(), directory, options, new SecureRandom());
  }
}
